package io.mailraft.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Foreign program or right that a test {@link Needs}. The descriptions name packages of Debian 12
 * or of npm, which {@code .ci/run} installs.
 */
public enum Prerequisite {
  ANYMAIL(
      "python3-django-anymail and python3-boto3", "/usr/bin/python3 -c 'import anymail, boto3'"),
  AWS_SDK(
      "@aws-sdk/client-ses and @aws-sdk/client-sesv2 in NODE_PATH",
      "has_npm @aws-sdk/client-ses @aws-sdk/client-sesv2"),
  CHROMIUM(
      "chromium and Node.js",
      "has node && { has \"${MAILRAFT_CHROMIUM:-chromium}\" || has google-chrome; }"),
  CURL("curl", "has curl"),
  DKIM_VERIFIERS(
      "opendkim-tools, python3-dkim and python3-nacl",
      "has opendkim-testmsg && /usr/bin/python3 -c 'import dkim, nacl'"),
  DNSSEC_SERVERS("nsd, unbound and ldnsutils", "has nsd unbound ldns-signzone"),
  DOCKER("docker.io", "has docker"),
  FAKETIME("faketime", "has faketime"),
  FISH("fish", "has fish"),
  GHOST(
      "MySQL 8, and Ghost in the directory MAILRAFT_GHOST",
      "has node mysqld && test -d \"$MAILRAFT_GHOST/core\""),
  GIT("git", "has git"),
  HAPROXY("haproxy", "has haproxy"),
  JQ("jq", "has jq"),
  KEEPALIVED("keepalived", "has keepalived"),
  LOOP_DEVICES(
      "loop devices, root, mount and e2fsprogs",
      "is_root && test -e /dev/loop-control && has losetup mkfs.ext4 fsfreeze"),
  MAILGUN_JS("mailgun.js in NODE_PATH", "has_npm mailgun.js"),
  MAIL_SRS("libmail-srs-perl", "perl -e 'use Mail::SRS'"),
  MAVEN("Maven", "has mvn"),
  MSMTP("msmtp", "has msmtp"),
  NETWORK_NAMESPACES("root, iproute2 and nftables", "is_root && has ip nft nsenter"),
  NODEMAILER("nodemailer in NODE_PATH", "has_npm nodemailer"),
  OIDC_PROVIDER("oidc-provider in NODE_PATH", "has_npm oidc-provider"),
  OPENAPI_TOOLS(
      "@redocly/cli, openapi-typescript, openapi-fetch and typescript in NODE_PATH",
      "has_npm @redocly/cli openapi-typescript openapi-fetch typescript"),
  OPENDKIM("opendkim", "has opendkim"),
  OPENSSL("openssl", "has openssl"),
  PEBBLE("pebble", "has pebble"),
  PHP("php-cli", "has php"),
  POSTFIX("postfix", "has postfix smtp-source"),
  POSTFIX_TABLES(
      "postfix-cdb, postfix-lmdb and postfix-pcre",
      "cd /usr/lib/postfix && ls postfix-cdb.so postfix-lmdb.so postfix-pcre.so"),
  PROMTOOL("prometheus", "has promtool"),
  /** Maven downloads this compiler for the build. */
  PROTOC("protoc", "true"),
  PYTHON("python3", "has python3"),
  PYTHON_CRYPTOGRAPHY("python3-cryptography", "/usr/bin/python3 -c 'import cryptography'"),
  PYTHON_MILTER("python3-milter", "/usr/bin/python3 -c 'import Milter'"),
  RESEND("resend in NODE_PATH", "has_npm resend"),
  ROOT("root", "is_root"),
  RSPAMD("rspamd", "has rspamd"),
  SASL("sasl2-bin and libsasl2-modules", "has saslpasswd2"),
  SCRIPT("bsdutils", "has script"),
  /** A shell counts as foreign, because its script can start any program. */
  SHELL("bash", "has bash"),
  SOCKS_PROXIES("dante-server and microsocks", "has danted microsocks"),
  STRACE("strace and the right to trace processes", "strace -o /dev/null true"),
  SWAKS("swaks and libnet-ssleay-perl", "has swaks && perl -e 'use Net::SSLeay'"),
  SYMFONY_MAILER(
      "php-cli, php-xml, php-symfony-http-client, php-symfony-amazon-mailer and php-symfony-mailgun-mailer",
      "has php && cd /usr/share/php/Symfony/Component && ls HttpClient Mailer/Bridge/Amazon Mailer/Bridge/Mailgun");

  private static final String SHELL_FUNCTIONS =
      """
      PATH="$PATH:/usr/sbin:/sbin"
      is_root() { test "$(id -u)" = 0; }
      has() { for each; do command -v "$each" || return 1; done; }
      has_npm() { has node && for each; do test -d "$NODE_PATH/$each" || return 1; done; }
      """;

  private static final Map<Prerequisite, Boolean> AVAILABLE = new ConcurrentHashMap<>();

  private final String description;
  private final String shellCondition;

  Prerequisite(String description, String shellCondition) {
    this.description = description;
    this.shellCondition = shellCondition;
  }

  String description() {
    return description;
  }

  boolean isAvailable() {
    return AVAILABLE.computeIfAbsent(this, _ -> ForeignPrograms.unobserved(this::probe));
  }

  private boolean probe() {
    try {
      Process shell =
          new ProcessBuilder("/bin/sh", "-c", SHELL_FUNCTIONS + shellCondition)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      return shell.waitFor() == 0;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted during the search for " + description, e);
    }
  }
}
