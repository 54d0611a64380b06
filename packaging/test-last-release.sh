# The test "last-release" of packaging/test, which loads this file: upgrades from the Debian package of the last release.
# shellcheck shell=bash disable=SC2154,SC2317 # packaging/test sets the variables. Features are called by their names.

# Features that need a higher format level than the last release has. Each has the functions refuse_NAME and use_NAME.
# RELEASING.md says when to empty this list.
new_features=(ses_keys webhook_formats)

hosts=(192.0.2.11 192.0.2.12 192.0.2.13)
logs="$root/target/ci/upgrade/logs"
# Number of messages in each of the states scheduled, deferred and held.
waiting=0

# Appends the log of each node to its file in $logs.
keep_logs() {
  local each
  for each in "${!machine_inits[@]}"; do
    on "$each" journalctl --unit=mailraft --no-pager >>"$logs/n$each.log"
  done
}

# Calls the HTTP API of machine $1 as the account: the method $2 at the path $3, with the JSON $4. Prints the body, also of an error.
call() {
  in_network curl -sS --fail-with-body --noproxy '*' --max-time 120 -H "Authorization: Bearer $api_key" -X "$2" --json "$4" "http://192.0.2.1$1:8080$3"
}

# Runs the command after $1. It must fail, and print a text that matches the pattern $1.
expect_refusal() {
  local output
  ! output="$("${@:2}" 2>&1)" || fail "no refusal of \"${*:2}\": $output"
  printf '\n$ %s\n%s\n' "${*:2}" "$output"
  # shellcheck disable=SC2053 # $1 is a pattern.
  [[ "$output" = *$1* ]] || fail "the refusal lacks \"$1\""
}

# Applies a cluster document on machine $1. The mail for example.org goes to the port $2. $3 has further lines.
apply_document() {
  on "$1" tee /srv/document.yaml >/dev/null <<YAML
zones:
  default: { host: 192.0.2.1, port: 2526 }
  late: { host: 192.0.2.1, port: $2, recipientDomains: [example.org] }
selfService: { allowedNetworks: [192.0.2.1/32] }
${3:-}
YAML
  on "$1" mailraft config apply --file /srv/document.yaml
}

# Lets machine $1 accept HTTP from the network after its next start.
open_http_listener() {
  on "$1" sed -i "s|^  listen: \"127.0.0.1:8080\".*|  listen: \"192.0.2.1$1:8080\"\n  allow: [192.0.2.1/32]\n  auth: { allowPlaintext: true }|" \
    /etc/mailraft/mailraft.yaml
}

# Creates the document, the account and the secret that all later steps use.
set_up_cluster() {
  await apply_document 1 2527
  api_key="$(on 1 mailraft account add shop --generate --any-domain --role send --role manage --output json | jq -er .secret)"
  on 1 mailraft secret set events <<<"whsec_$(head -c 24 /dev/urandom | base64)" >/dev/null
}

# Submits a scheduled, a deferred and a held message to machine $1. Their tags are their states.
add_waiting_mail() {
  local state name fields
  waiting=$((waiting + 1))
  for state in scheduled deferred held; do
    name="attempt-$state-$waiting"
    fields='"to": "b@example.org"'
    [ "$state" != scheduled ] || fields='"to": "b@example.net", "sendAt": "1d"'
    call "$1" POST /v1/messages "{\"from\": \"a@example.com\", $fields, \"subject\": \"test\", \"text\": \"$name\\n\", \"tags\": [\"$state\"]}" |
      jq -er .id >>"$work/ids-$state" || fail "machine $1 did not accept $name"
    echo "accepted $name" >>"$work/sent-waiting"
  done
  on "$1" mailraft message hold --tag held --yes --reason test >/dev/null
}

# Submits one batch of Ghost, with an invalid address, to each of the machines "$@". The valid address must get one message.
send_newsletter() {
  local each
  for each in "$@"; do
    in_network curl -sS --fail-with-body --noproxy '*' --max-time 120 -u "api:$api_key" "http://192.0.2.1$each:8080/v3/example.com/messages" \
      -d from=a@example.com -d to=b@example.net -d to=invalid -d text=attempt-newsletter-1%0A -d recipient-variables='{}' \
      -d o:tag=bulk-email -d o:tag=ghost-email -d v:email-id=67a1b2c3d4e5f60718293a4b >/dev/null ||
      fail "machine $each did not accept a batch of the Mailgun API"
  done
  echo "accepted attempt-newsletter-1" >>"$work/sent-waiting"
}

has_waiting_mail() {
  local state
  for state in scheduled deferred held; do
    # Lists count scheduled mail as deferred.
    [ "$(on "$1" mailraft message list --tag "$state" --state "${state/scheduled/deferred}" --csv | tail -n +2 | wc -l)" = "$waiting" ] || return 1
  done
}

# Checks that the three machines run the versions $1, $2 and $3, and that each of them lists all waiting mail in its state.
expect_cluster() {
  local each
  [ "$(on 1 mailraft status --output json | jq -r '[.nodes | sort_by(.name)[] | select(.live).version] | join(" ")')" = "$*" ] ||
    fail "the nodes do not run the versions $*"
  for each in 1 2 3; do
    await has_waiting_mail "$each"
  done
}

# Lets all waiting mail leave, through machine 1.
send_waiting_mail() {
  local id
  ! grep -E '^attempt-(scheduled|deferred|held)-' "$work/$test-mail/mail" || fail "this mail did not wait"
  await has_waiting_mail 1
  apply_document 1 2526 >/dev/null
  on 1 mailraft message release --tag held --yes --reason test >/dev/null
  while read -r id; do
    call 1 PATCH "/v1/messages/$id" '{"sendAt": "2020-01-01T00:00:00Z"}' >/dev/null </dev/null
  done <"$work/ids-scheduled"
  await retry_until_empty
}

retry_until_empty() {
  on 1 mailraft message retry --yes --reason test
  has_empty_queue
}

# Checks that each message in the logs "$@" has arrived once. The check must also notice a lost and a repeated message.
expect_all_mail() {
  local dump="$work/$test-mail/mail" each
  for each in "$@"; do
    printf '%s: ' "${each##*/}"
    python3 "$here/test-mail.py" count "$each" "$dump" || fail "mail was lost, repeated or refused"
    grep -vxF "$(sed -n '/^accepted /{s///p;q}' "$each")" "$dump" >"$work/damaged-mail"
    ! python3 "$here/test-mail.py" count "$each" "$work/damaged-mail" >/dev/null || fail "the check does not notice a lost message"
    ! python3 "$here/test-mail.py" count "$each" <(cat "$dump" "$dump") >/dev/null || fail "the check does not notice repeated messages"
  done
}

list_keys() {
  on 3 mailraft account show shop --output json | jq -er '.keys[].id'
}

# The functions refuse_NAME run while n1 has the new version, and n3 the old one. $1 is the pattern of a refusal that names n3.
refuse_ses_keys() {
  local before
  before="$(list_keys)"
  expect_refusal "SES keys*$1" on 1 mailraft account key add shop --ses
  expect_refusal "SES keys*$1" call 1 POST /v1/keys '{"ses": true}'
  expect_refusal 'nknown option*--ses' on 3 mailraft account key add shop --ses
  expect_refusal ses call 3 POST /v1/keys '{"ses": true}'
  # An old node ignores unknown fields of gRPC, and must not create an ordinary key instead.
  expect_refusal 'SES keys*upgrade' on 3 MAILRAFT_TOKEN_FILE=/var/lib/mailraft/admin.token /srv/new/usr/lib/mailraft/mailraft account key add shop --ses
  [ "$(list_keys)" = "$before" ] || fail "a refused call has left a key"
}

# The functions use_NAME run when all nodes have the new version. Their arguments are the machines.
use_ses_keys() {
  local each login
  login="$(on "$1" mailraft account key add shop --ses --output json | jq -er '"\(.key.id):\(.secret)"')" || fail "no SES key after the upgrade"
  for each in "$@"; do
    await in_network curl -sf --noproxy '*' --aws-sigv4 aws:amz:us-east-1:ses --user "$login" "http://192.0.2.1$each:8080/v2/email/account"
  done
}

# Prints the part of the cluster document with an endpoint for each of the formats "$@".
endpoints() {
  local format
  printf 'webhooks:\n  endpoints:\n'
  for format in "$@"; do
    printf '    %s: { url: "http://192.0.2.1:8000/document-%s", format: %s, secret: events, allowedNetworks: [192.0.2.1/32], tags: [event] }\n' \
      "$format" "$format" "$format"
  done
}

add_own_webhook() {
  call "$1" POST /v1/webhooks "{\"url\": \"http://192.0.2.1:8000/account-$2\", \"format\": \"$2\", \"tags\": [\"event\"]}"
}

refuse_webhook_formats() {
  local format
  for format in mailgun ses; do
    expect_refusal "format=$format*$1" apply_document 1 2527 "$(endpoints "$format")"
    expect_refusal "$format*$1" add_own_webhook 1 "$format"
    expect_refusal "format*standard" apply_document 3 2527 "$(endpoints "$format")"
    expect_refusal "format*standard" add_own_webhook 3 "$format"
  done
}

has_all_webhooks() {
  local owner
  # An endpoint gets only the events after its creation has reached the leader, so each round sends a message.
  call "$1" POST /v1/messages '{"from": "a@example.com", "to": "b@example.net", "subject": "test", "text": "event", "tags": ["event"]}'
  for owner in document account; do
    grep -q '"event-data".*"delivered"' "$work/webhooks/$owner-mailgun" && grep -q '"Notification".*Delivery' "$work/webhooks/$owner-ses" || return 1
  done
}

use_webhook_formats() {
  rm -f -- "$work"/webhooks/*
  apply_document "${@: -1}" 2527 "$(endpoints mailgun ses)" >/dev/null || fail "no new webhook formats in the document after the upgrade"
  add_own_webhook "$1" mailgun >/dev/null || fail "an account cannot use the format mailgun after the upgrade"
  add_own_webhook "${@: -1}" ses >/dev/null || fail "an account cannot use the format ses after the upgrade"
  await has_all_webhooks "$1"
}

refuse_new_features() {
  local feature
  for feature in "${new_features[@]}"; do
    "refuse_$feature" "upgrade n3 (version $old_version) first"
  done
}

use_new_features() {
  local feature
  for feature in "${new_features[@]}"; do
    "use_$feature" "$@"
  done
}

# Installs the package /srv/$2.deb on machine $1 without the script for upgrades.
install_by_hand() {
  on "$1" apt-get -qq install --yes --allow-downgrades -o Dpkg::Options::=--force-confold "/srv/$2.deb" >/dev/null || fail "installation of $2.deb"
}

# The old version must refuse the data of machine 1, name the version that it needs, and leave the data usable.
expect_no_way_back() {
  install_by_hand 1 one
  await on 1 journalctl --unit=mailraft --grep="needs format level.*start version \\Q$new_version\\E or newer"
  on 1 journalctl --unit=mailraft --grep='needs format level' --lines=1 --output=cat
  install_by_hand 1 new
  await has_waiting_mail 1
}

# Gives machine $1 the new package as /srv/new.deb. /srv/one.deb is the old one.
copy_new_package() {
  use_machine "$1"
  cp -- "$new" "$system/srv/new.deb"
}

# Writes the backup $1 on machine 1.
back_up() {
  on 1 sh -c "umask 077; head -c 24 /dev/urandom | base64 >/srv/$1.passphrase"
  on 1 mailraft backup "/srv/$1.backup" --queue --passphrase-file "/srv/$1.passphrase" || fail "mailraft backup"
}

restore() {
  on 1 mailraft restore "/srv/$1.backup" --passphrase-file "/srv/$1.passphrase"
}

upgrade_three_nodes() {
  local each senders=()
  invite_machines
  on 1 systemctl restart mailraft # The last release uses its new address only after a start.
  join_machine 2
  join_machine 3
  set_up_cluster
  nsenter -t "$network" -n -- python3 "$here/test-mail.py" send "$work/sent-smtp" "${hosts[@]}" &
  senders+=($!)
  nsenter -t "$network" -n -- python3 "$here/test-mail.py" post "$work/sent-http" "$api_key" "${hosts[@]}" &
  senders+=($!)
  add_waiting_mail 1
  expect_cluster "$old_version" "$old_version" "$old_version"
  # An operator can call an old node with the new command.
  on 3 dpkg-deb --extract /srv/new.deb /srv/new

  expect_upgrade 0 'done: n1 n2 run' --partial "$new" 192.0.2.11 192.0.2.12
  add_waiting_mail 1
  add_waiting_mail 3
  expect_cluster "$new_version" "$new_version" "$old_version"
  refuse_new_features
  # The idempotency key of this batch has a field of format level 1, which the old node must not get.
  send_newsletter 1 2
  on 1 mailraft verify-state || fail "the replicas of the two versions differ"
  [[ "${#new_features[@]}" = 0 || "$(on 1 mailraft status)" = *"are upgraded: n3 (version $old_version)"* ]] || fail "the status does not name the old node"

  expect_upgrade 1 'use --downgrade' "$old" "${hosts[@]}"
  expect_upgrade 0 'done: n1 n2 n3 run' --downgrade "$old" "${hosts[@]}"
  add_waiting_mail 2
  expect_cluster "$old_version" "$old_version" "$old_version"

  expect_upgrade 0 'done: n1 n2 n3 run' "$new" "${hosts[@]}"
  add_waiting_mail 3
  expect_cluster "$new_version" "$new_version" "$new_version"
  use_new_features 1 2 3
  expect_upgrade 1 'all nodes run a later version' --downgrade "$old" "${hosts[@]}"

  kill "${senders[@]}"
  for each in "${senders[@]}"; do
    wait "$each" || fail "a sender failed"
  done
  [ "${#new_features[@]}" = 0 ] || expect_no_way_back
  send_waiting_mail
  expect_all_mail "$work"/sent-{smtp,http,waiting}
  on 1 mailraft verify-state || fail "the replicas differ"
  back_up new
}

# Makes machine 1 a new single node with the package /srv/$1.deb, and forgets all mail. The key for secrets stays, as for a restore.
reset_machine() {
  on 1 systemctl stop mailraft
  on 1 rm -f /etc/mailraft/mailraft.yaml.joined
  on 1 find /var/lib/mailraft -mindepth 1 ! -name secrets.key -delete
  install_by_hand 1 "$1"
  on 1 systemctl start mailraft
  await on 1 mailraft status
  : >"$work/$test-mail/mail"
}

# Upgrades a single node, and then restores a backup of the old version with the new one.
upgrade_single_node() {
  on 2 systemctl stop mailraft
  on 3 systemctl stop mailraft
  rm -- "$work"/ids-* "$work/sent-waiting"
  waiting=0
  reset_machine one
  [ "${#new_features[@]}" = 0 ] || expect_refusal "made by version $new_version" restore new
  set_up_cluster
  add_waiting_mail 1
  await has_waiting_mail 1
  back_up old

  install_by_hand 1 new
  await has_waiting_mail 1
  [ "$(on 1 mailraft status --output json | jq -r .version)" = "$new_version" ] || fail "the single node does not run $new_version"
  use_new_features 1
  send_waiting_mail
  expect_all_mail "$work/sent-waiting"

  reset_machine new
  restore old || fail "mailraft restore"
  on 1 mailraft message release --tag restored --yes --reason test >/dev/null
  use_new_features 1
  send_waiting_mail
  expect_all_mail "$work/sent-waiting"
}

# Prints the version of the program in the package $1.
program_version() {
  dpkg-deb --extract "$1" "$work/unpacked"
  "$work/unpacked/usr/lib/mailraft/mailraft" --version | cut -d ' ' -f 2
  rm -rf -- "$work/unpacked"
}

upgrade_from_last_release() {
  local each old new old_version new_version api_key
  rm -rf -- "$logs"
  mkdir -p -- "$logs" "$work/webhooks"
  old="$("$here/build-last-release")"
  new="$(ls "$packages"/*.deb)"
  old_version="$(program_version "$old")"
  new_version="$(program_version "$new")"
  start_machines "$old"
  for each in 1 2 3; do
    copy_new_package "$each"
    open_http_listener "$each"
  done
  start_network_sink
  # This sink defers each recipient.
  nsenter -t "$network" -n -- "$(PATH="$PATH:/usr/sbin" command -v smtp-sink)" -u nobody -r rcpt 192.0.2.1:2527 50 &
  nsenter -t "$network" -n -- python3 "$here/test-mail.py" receive 192.0.2.1 "$work/webhooks" &
  await on 1 mailraft status
  upgrade_three_nodes
  upgrade_single_node
  keep_logs
  stop_machines
}
