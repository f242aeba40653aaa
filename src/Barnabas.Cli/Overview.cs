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
          why         explain a rebalance, a lag, a slow disk or an outage
          console     show any Kafka cluster in a browser
          schemas     register, compare and list schemas
          undo        bring back a deleted topic, deleted records or earlier values

        Running a cluster
          cluster              check its health, set one up, or run one here
          apply                set up teams, users and topics from YAML files
          export               print the cluster as such a file
          usage                show who loads the cluster, and who is throttled
          balance              spread replicas and leaders over brokers and disks
          drain                move all replicas off a broker or a disk
          can-stop             check whether a node can stop without harm
          restore              bring back a topic or a cluster from the backup
          revert               return a compacted topic's keys to earlier values
          configs              show and change settings, quotas and SCRAM users
          features             show and change feature levels
          storage              format a node's log directories
          log-dirs             show the replicas on each disk, and their sizes
          reassign-partitions  move chosen replicas to other brokers or disks
          leader-election      elect preferred leaders, or force an election
          metadata-quorum      show the controllers' quorum, and change its voters
          mirror               copy topics and groups from another cluster
          kubernetes           run the Helm chart's hooks in its pods
          zookeeper            run a ZooKeeper server, or a shell for one

        Security
          acls               list, add and remove ACLs
          rules              set the rules that topics must follow
          delegation-tokens  manage the tokens with which jobs log in

        More about records and groups
          redrive                    put dead letters back for another try
          jobs                       list or give up jobs that keep failing
          get-offsets                show start and end offsets, or those at a time
          delete-records             delete the records before an offset
          transactions               show transactions, and abort hanging ones
          consumer-groups            manage consumer groups, with Kafka's flags
          share-groups               manage share groups, with Kafka's flags
          streams-groups             manage Streams groups, with Kafka's flags
          streams-application-reset  make a Kafka Streams application start over
          console-producer           send lines, with Kafka's flags
          console-consumer           print records, with Kafka's flags
          console-share-consumer     print records as a member of a share group

        Looking inside
          dump-log              show and check segments, indexes and snapshots
          metadata-shell        browse a snapshot of the metadata
          broker-api-versions   show the API versions that brokers support
          client-metrics        choose which metrics clients push to the brokers
          replica-verification  check that replicas have the same records

        Measuring and testing
          producer-perf-test         measure how fast records are sent
          consumer-perf-test         measure how fast records are read
          share-consumer-perf-test   measure how fast a share group reads
          e2e-latency                measure the time from sending to reading
          verifiable-producer        send numbers, and report each result as JSON
          verifiable-consumer        read in a group, and report each event as JSON
          verifiable-share-consumer  the same in a share group

        Your shell
          completion  print a script that completes commands, flags and names

        The daily commands use --bootstrap-server or --profile, or else
        BARNABAS_BOOTSTRAP_SERVER or BARNABAS_PROFILE, the current profile, or
        localhost:9092. 'barnabas --version' prints the version.
        """;
}
