# packaging/build defines package_version, tree (the directory with the files) and native_requirements.
# The package is built on Debian, for Red Hat, Fedora and SUSE, so it uses the macros of none of them.

# The ahead-of-time caches fit only unchanged jars and an unchanged runtime.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_filedigest_algorithm 8
%global _binary_payload w3.gzdio
%global _buildhost localhost
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1

Name: mailraft
Version: %{package_version}
Release: 1
Summary: Outbound mail relay that runs as a cluster
License: Apache-2.0 AND GPL-2.0-only WITH Classpath-exception-2.0 AND EPL-2.0 AND MPL-2.0 AND MIT AND BSD-2-Clause AND BSD-3-Clause
# rpmbuild does not look into jars, and would offer the libraries of the Java runtime to other packages.
AutoReqProv: no
Requires: bash coreutils findutils grep sed util-linux %{native_requirements}
Requires(pre): /usr/sbin/groupadd /usr/sbin/useradd
Requires(post): coreutils

%description
Mailraft accepts messages over SMTP and HTTP, assigns them to sending zones,
and delivers them at the rate that each receiver accepts. The queue is
replicated with Raft: a client gets its reply only after a majority of the
nodes has written the message to disk.

This package contains its own Java runtime. After the installation, a single
node runs that is reachable from this machine only. The command
"mailraft setup" prepares it for sending signed mail.

%install
mkdir -p '%{buildroot}'
cp -al '%{tree}/.' '%{buildroot}'

%pre
getent group mailraft >/dev/null || /usr/sbin/groupadd --system mailraft || exit 1
getent passwd mailraft >/dev/null ||
  /usr/sbin/useradd --system --gid mailraft --home-dir /var/lib/mailraft --no-create-home --shell /usr/sbin/nologin \
    --comment 'Mailraft mail relay' mailraft || exit 1
# The node must not run while its jars are replaced: it would load classes of two versions.
if [ "$1" -gt 1 ] && [ -d /run/systemd/system ]; then
  # Other statuses mean that the node does not answer. A broken node must not prevent the installation of another version.
  status=0
  ! systemctl is-active --quiet mailraft.service || reason="$(/usr/bin/mailraft node can-stop 2>&1)" || status=$?
  if [ "$status" = 1 ]; then
    echo "$reason To change the package nevertheless, first run: systemctl stop mailraft" >&2
    exit 1
  fi
  systemctl stop mailraft.service || :
fi

%post
[ -e /var/lib/mailraft ] || install -d -m 700 -o mailraft -g mailraft /var/lib/mailraft
if [ "$1" = 1 ]; then
  systemctl --quiet --no-reload enable mailraft.service || :
  echo 'Mailraft is reachable from this machine only. To send signed mail, run: sudo mailraft setup'
fi

%preun
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
  status=0
  ! systemctl is-active --quiet mailraft.service || reason="$(/usr/bin/mailraft node can-stop 2>&1)" || status=$?
  if [ "$status" = 1 ]; then
    echo "$reason To change the package nevertheless, first run: systemctl stop mailraft" >&2
    exit 1
  fi
  systemctl stop mailraft.service || :
fi
if [ "$1" = 0 ]; then
  systemctl --quiet --no-reload disable mailraft.service || :
fi

%postun
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
  systemctl daemon-reload || :
fi

%posttrans
# Only now has rpm removed the jars of the former version.
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || :
  if systemctl --quiet is-enabled mailraft.service; then
    systemctl start mailraft.service || :
  fi
fi

%files
%defattr(-,root,root,-)
%dir /etc/mailraft
%config(noreplace) /etc/mailraft/mailraft.yaml
%config(noreplace) /etc/default/mailraft
/usr/bin/mailraft
/usr/lib/mailraft
/usr/lib/systemd/system/mailraft.service
/usr/share/bash-completion/completions/mailraft
/usr/share/fish/vendor_completions.d/mailraft.fish
%doc /usr/share/doc/mailraft
%doc /usr/share/man/man1/mailraft.1.gz
%license /usr/share/licenses/mailraft
