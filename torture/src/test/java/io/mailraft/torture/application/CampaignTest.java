package io.mailraft.torture.application;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.torture.check.Check;
import io.mailraft.torture.check.CheckFailure;
import io.mailraft.torture.check.FairnessCheck;
import io.mailraft.torture.check.FairnessCheck.Kind;
import io.mailraft.torture.check.Violations;
import org.junit.jupiter.api.Test;

class CampaignTest {
  private final Violations violations = new Violations();
  private final FairnessCheck check = new FairnessCheck(violations);

  private static void deliver(Campaign campaign, Campaign from, int deliveries) {
    for (int n = 0; n < deliveries; n++) {
      campaign.onArrived(from.key() + "." + n + "@" + Campaign.DOMAIN);
    }
  }

  @Test
  void i15_a_queue_that_sends_in_the_order_of_submission_is_found() {
    for (int number = 0; number < 3; number++) {
      Campaign campaign = new Campaign(number);
      campaign.onAccepted(Kind.OTHER_SENDER);
      deliver(campaign, campaign, FairnessCheck.WAIT_DELIVERIES_MAX);
      assertThat(campaign.isDecided()).isFalse();
      deliver(campaign, campaign, 1);
      assertThat(campaign.isDecided()).isTrue();
      campaign.report(check);
    }
    var _ = check.checkEnd();
    assertThat(violations.findings()).extracting(CheckFailure::check).containsExactly(Check.FAIR);
  }

  @Test
  void i15_only_deliveries_of_the_campaign_between_acceptance_and_arrival_count() {
    Campaign campaign = new Campaign(1);
    deliver(campaign, campaign, 60);
    campaign.onAccepted(Kind.HIGH_PRIORITY);
    deliver(campaign, new Campaign(11), 60);
    campaign.onArrived(campaign.key(Kind.HIGH_PRIORITY) + "@" + Campaign.DOMAIN);
    deliver(campaign, campaign, 60);
    campaign.report(check);
    assertThat(check.checkEnd()).startsWith("0 of 1 messages with the priority high");
  }
}
