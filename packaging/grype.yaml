# Settings of packaging/scan.
fail-on-severity: high
check-for-app-update: false
# An exception for one finding names the vulnerability, the package, and the reason why Mailraft is not affected.
ignore:
  - package: { type: deb }
    fix-state: wont-fix
    reason: Debian has rated the finding as minor, and will not publish an update.
