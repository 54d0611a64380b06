package io.mailraft.torture;

import io.mailraft.torture.application.Application;
import io.mailraft.torture.application.ApplicationServers;
import io.mailraft.torture.application.ClusterClient;
import io.mailraft.torture.check.LeadershipMonitor;
import io.mailraft.torture.plan.FaultKind;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Consumer;

/** Parts of a run that exist only if its load has the application. */
record ApplicationRun(
    ClusterClient client,
    Application application,
    SicknessObserver observer,
    Maintenance maintenance,
    Map<FaultKind, FaultInjector> injectors)
    implements AutoCloseable {

  static ApplicationRun create(
      TestBed testBed,
      ApplicationServers servers,
      MembershipChanges changes,
      LeadershipMonitor leadership,
      Consumer<String> log) {
    ClusterClient client = new ClusterClient(testBed.cluster());
    Application application =
        new Application(
            servers, client, testBed.ledger(), testBed.violations(), testBed.sinkZone());
    Maintenance maintenance =
        new Maintenance(testBed, application, client, changes, leadership, log);
    Map<FaultKind, FaultInjector> injectors =
        new EnumMap<>(SicknessFaults.of(testBed, servers, testBed.options().timeouts().recovery()));
    injectors.putAll(ConnectionFaults.of(testBed, application, log));
    for (FaultKind fault : FaultKind.values()) {
      if (fault.isMaintenance()) {
        injectors.put(fault, maintenance);
      }
    }
    return new ApplicationRun(
        client,
        application,
        new SicknessObserver(testBed.cluster(), application, testBed.violations(), log),
        maintenance,
        injectors);
  }

  @Override
  public void close() {
    application.close();
    client.close();
  }
}
