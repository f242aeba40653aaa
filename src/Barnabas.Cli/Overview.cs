namespace Barnabas.Cli;

/// <summary>What <c>barnabas --help</c> prints. It is text, so that it loads no tool; a test keeps it complete.</summary>
internal static class Overview
{
    public const string Text = """
        Barnabas: Apache Kafka for .NET, in one process.

        Usage: barnabas COMMAND [--help]

        Every day
          server      start, stop or check a broker
          topics      create, list, describe, set, empty or delete topics
          produce     send the lines of standard input
          consume     print a topic's records: all, the last ten, the last hour
          groups      list groups, show their lag, or seek
          profile     save a cluster's address and credentials under a name
          top         watch the traffic and the lag
          why         explain a rebalance, a lag or an offline partition
          console     show any Kafka cluster in a browser
          schemas     register, compare and list schemas

        Running a cluster
          cluster, balance, drain, can-stop, restore, revert, configs, features,
          storage, log-dirs, reassign-partitions, leader-election, metadata-quorum,
          mirror, kubernetes, zookeeper

        Security
          acls, delegation-tokens

        More about records and groups
          redrive, get-offsets, delete-records, transactions, consumer-groups,
          share-groups, streams-groups, streams-application-reset, console-producer,
          console-consumer, console-share-consumer

        Looking inside
          dump-log, metadata-shell, broker-api-versions, client-metrics,
          replica-verification

        Measuring and testing
          producer-perf-test, consumer-perf-test, share-consumer-perf-test,
          e2e-latency, verifiable-producer, verifiable-consumer,
          verifiable-share-consumer

        Your shell
          completion

        The daily commands use --bootstrap-server or --profile, or else
        BARNABAS_BOOTSTRAP_SERVER or BARNABAS_PROFILE, the current profile, or
        localhost:9092. 'barnabas --version' prints the version.
        """;
}
