# Profiles of large receivers, version 1. Each figure names the page of the receiver that gives it, and the date of reading.
# Do not change a released version: copy this file to the next version of the shipped rules (see
# ShippedRules, which also needs rules-N.txt).
#
# Hosts of an entry in one domain count as one receiver in traffic shaping. Entries for receivers that publish no figures
# have only the number of recipients that every server must accept.
receivers:
  # Yahoo, AOL: "maximum of 20 messages per SMTP connection"; the host closes the connection after them.
  # https://help.yahoo.com/kb/SLN3433.html, 2026-12-23
  "mx:*.yahoodns.net": { maxMessagesPerConnection: 20 }

  # Comcast: 25 connections for each sending address, 100 recipients of a message.
  # http://postmaster.comcast.net/block-removal-request.html, 2026-12-23
  "mx:*.comcast.net": { connections: 25, per: source, maxRecipientsPerTransaction: 100 }

  # Google and Microsoft publish no such figures. Their limits concern the sending address, whatever the recipient domain is.
  # 100 recipients: RFC 5321 4.5.3.1.8
  "mx:*.google.com": { maxRecipientsPerTransaction: 100 }
  "mx:*.protection.outlook.com": { maxRecipientsPerTransaction: 100 }
