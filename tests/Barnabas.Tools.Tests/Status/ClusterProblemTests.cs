using System.Collections.Immutable;
using System.Text;
using Barnabas.Client;
using Barnabas.Storage.Disk;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Monitoring;

namespace Barnabas.Tools.Tests.Status;

/// <summary>Problems between brokers: each is caused, seen, fixed and seen to be gone.</summary>
[Slow]
public sealed class ClusterProblemTests
{
    [Fact]
    public async Task A_dead_broker_is_one_entry_and_a_lost_quorum_comes_first()
    {
        await using var cluster = await StartAsync(3);
        var person = new OnCall(cluster.Node(1).Address);
        using var scraper = new Scraper(cluster.Node(1).Broker);
        await person.SeesNoProblemAsync();
        await cluster.CreateTopicAsync("orders", 30);
        await cluster.Node(3).StopAsync();

        var status = await person.UntilAsync(1, static status => status["problems"]!.AsArray() is [{ } only] && only["since"] is not null
            && $"{only["code"]}" == "broker-down");
        var down = status["problems"]![0]!;
        Assert.Equal(30, (int)down["partitions"]!);
        Assert.InRange(DateTime.UtcNow - (DateTime)down["since"]!, TimeSpan.Zero, TimeSpan.FromMinutes(5));
        await person.ReadsAsync("cluster status", "WARNING broker-down: Broker 3 is down.\n  Affects  node 3; 30 partitions of orders");
        await Wait.UntilAsync(async () => (await scraper.ScrapeAsync()).ContainsKey("""barnabas_problems{code="broker-down",severity="warning"}"""));

        cluster.Node(2).CutOff();
        await cluster.Node(2).KillAsync();
        var lost = await person.SeesAsync("no-quorum", "partitions-offline", "broker-down", "node-unreachable");
        Assert.StartsWith("Start nodes 2 and 3.", $"{lost["fix"]}");
        var why = await person.ReadsAsync("why topic orders", "problem no-quorum");
        Assert.DoesNotContain("advertised", why.Error);

        cluster.Node(2).Heal();
        await cluster.StartAgainAsync();
        await person.SeesNoProblemAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Blocked_writes_name_their_cause_and_an_unclean_election_leaves_records_aside(bool keepsHighWatermark)
    {
        await using var cluster = await StartAsync(5);
        var person = new OnCall(cluster.Node(5).Address);
        await person.RunAsync("topics --create --topic orders --replica-assignment 1:2");
        await person.RunAsync("console-producer --topic orders", "kept\n");
        await cluster.Node(2).StopAsync();

        var blocked = await person.SeesAsync("partitions-below-min-isr", "broker-down");
        await person.ReadsAsync("why partition orders-0", "below min.insync.replicas");
        await person.FixAsync(blocked);
        await person.SeesAsync("broker-down");
        await person.RunAsync("console-producer --topic orders", "lost\n");
        await cluster.Node(1).StopAsync();
        if (!keepsHighWatermark)
        {
            cluster.Node(1).Disk.DeleteFile(Path.Combine(cluster.Node(1).DataDirectory, "replication-offset-checkpoint"));
        }

        await cluster.Node(2).StartAgainAsync();
        await person.SeesAmongOthersAsync("partitions-offline", "The election waits for broker 1, which had every acknowledged record");

        await person.RunAsync("leader-election --election-type unclean --topic orders --partition 0");
        await cluster.Node(1).StartAgainAsync();
        await person.SeesAsync("records-set-aside");
        await cluster.Node(1).RestartAsync();
        var aside = await person.SeesAsync("records-set-aside");
        Assert.Contains(keepsHighWatermark ? "Committed records were" : "may include committed records", $"{aside}");
        cluster.Node(1).Disk.DeleteDirectory($"{aside["details"]![0]}".Split("keeps them in ")[1]);
        await person.SeesNoProblemAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_replica_that_is_removed_after_an_unclean_election_keeps_its_records(bool restarts)
    {
        await using var cluster = await StartAsync(5);
        var person = new OnCall(cluster.Node(5).Address);
        await person.RunAsync("topics --create --topic orders --replica-assignment 1:2 --config min.insync.replicas=1");
        await cluster.Node(2).StopAsync();
        await person.RunAsync("console-producer --topic orders", "lost\n");
        cluster.Node(1).CutOff();
        await cluster.Node(2).StartAgainAsync();
        await person.SeesAmongOthersAsync("partitions-offline", "The election waits for broker 1");
        await person.RunAsync("leader-election --election-type unclean --topic orders --partition 0");
        Dictionary<TopicPartition, ImmutableArray<int>?> move = new() { [new TopicPartition("orders", 0)] = [2, 3] };
        (await cluster.Admin.AlterPartitionReassignmentsAsync(move)).EnsureSuccess();
        await person.ReadsAsync("topics --describe --topic orders", "Replicas: 2,3\t");
        if (restarts)
        {
            await cluster.Node(1).KillAsync();
        }

        cluster.Node(1).Heal();
        await (restarts ? cluster.StartAgainAsync() : Task.CompletedTask);

        var aside = await person.SeesAsync("records-set-aside");
        string stray = $"{aside["details"]![0]}".Split("keeps them in ")[1];
        Assert.NotEqual(0, cluster.Node(1).Disk.FileLength(Path.Combine(stray, "00000000000000000000.log")));
    }

    [Fact]
    public async Task A_deletion_by_an_unclean_leader_does_not_hide_the_records_that_the_election_left_behind()
    {
        await using var cluster = await StartAsync(5);
        var person = new OnCall(cluster.Node(5).Address);
        await person.RunAsync("topics --create --topic orders --replica-assignment 1:2 --config min.insync.replicas=1");
        await cluster.Node(2).StopAsync();
        await person.RunAsync("console-producer --topic orders", "lost\n");
        await cluster.Node(1).StopAsync();
        await cluster.Node(2).StartAgainAsync();
        await person.SeesAmongOthersAsync("partitions-offline", "The election waits for broker 1");
        await person.RunAsync("leader-election --election-type unclean --topic orders --partition 0");
        await person.RunAsync("console-producer --topic orders", "first\nsecond\n");
        (await cluster.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new TopicPartition("orders", 0)] = 2 })).EnsureSuccess();

        await cluster.Node(1).StartAgainAsync();

        var aside = await person.SeesAsync("records-set-aside");
        string stray = $"{aside["details"]![0]}".Split("keeps them in ")[1];
        byte[] segment = cluster.Node(1).Disk.ReadFile(Path.Combine(stray, "00000000000000000000.log"));
        Assert.Contains("lost", Encoding.ASCII.GetString(segment));
    }

    [Fact]
    public async Task A_moving_partition_with_one_replica_is_not_below_the_minimum()
    {
        await using var cluster = await StartAsync(3, ("min.insync.replicas", "2"));
        var person = new OnCall(cluster.Node(1).Address);
        await person.RunAsync("topics --create --topic orders --replica-assignment 1");
        await cluster.Node(3).StopAsync();
        Dictionary<TopicPartition, ImmutableArray<int>?> move = new() { [new TopicPartition("orders", 0)] = [3] };
        (await cluster.Admin.AlterPartitionReassignmentsAsync(move)).EnsureSuccess();
        await Wait.UntilAsync(() => Task.FromResult(cluster.Nodes.Take(2).All(
            static node => node.Broker.Image.Topics.Partition("orders", 0) is { AddingReplicas: [3] })));

        await person.SeesAsync("broker-down");
    }

    [Fact]
    public async Task A_node_that_is_cut_off_falls_behind_as_a_voter_and_as_a_follower()
    {
        await using var cluster = await StartAsync(3, ("replica.lag.time.max.ms", "5000"), ("broker.session.timeout.ms", "600000"));
        var person = new OnCall(cluster.Node(3).Address);
        await person.RunAsync("topics --create --topic orders --replica-assignment 1:2:3 --config barnabas.replicate.before.ack=false");
        await cluster.LeaderAsync(new TopicPartition("orders", 0));
        cluster.Node(3).CutOff();
        await person.RunAsync("console-producer --topic orders --request-required-acks 1", "a\n");
        cluster.Time.Advance(TimeSpan.FromSeconds(15));

        await person.SeesAsync("leader-unreachable", "voter-lagging", "partitions-under-replicated");
        cluster.Node(3).Heal();
        await person.SeesNoProblemAsync();
    }

    [Theory]
    [InlineData("follower", "*", "--broker 2")]
    [InlineData("leader", "0:1", "--broker-defaults")]
    public async Task A_forgotten_throttle_is_named_as_the_reason_why_a_follower_stays_behind(string side, string replicas, string scope)
    {
        await using var cluster = await StartAsync(3, ("min.insync.replicas", "1"));
        var person = new OnCall(cluster.Node(3).Address);
        await person.RunAsync(
            $"topics --create --topic orders --replica-assignment 1:2 --config segment.bytes=1048576 --config {side}.replication.throttled.replicas={replicas}");
        await person.RunAsync($"configs --alter {scope} --add-config {side}.replication.throttled.rate=1");
        await cluster.Node(2).StopAsync();
        await person.RunAsync("console-producer --topic orders", string.Concat(Enumerable.Repeat($"{new string('x', 400_000)}\n", 10)));
        await cluster.Node(2).StartAgainAsync();

        string cause = $"{side}.replication.throttled.rate=1.";
        var behind = await person.SeesAmongOthersAsync("partitions-under-replicated", cause);
        await person.ReadsAsync("why partition orders-0", cause);
        await person.FixAsync(behind);
        await person.SeesNoProblemAsync();
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(3, 2)]
    public async Task A_topic_with_one_replica_is_a_notice_if_there_are_other_brokers(int brokers, int notices)
    {
        await using var cluster = await StartAsync(brokers);
        var person = new OnCall(cluster.BootstrapServers);
        foreach (string topic in (string[])["orders", "__consumer_offsets", "__transaction_state"])
        {
            await person.RunAsync($"topics --create --topic {topic} --replica-assignment 1 --config min.insync.replicas=1");
        }

        var status = await person.UntilAsync(0, status => (int)status["partitions"]! == 3 && status["notices"]!.AsArray().Count == notices);
        if (notices > 0)
        {
            await person.ReadsAsync(
                "cluster status",
                "NOTICE internal-topics-unreplicated",
                "__consumer_offsets and __transaction_state",
                "NOTICE topics-unreplicated",
                "partitions of orders offline",
                "No problems.");
        }

        foreach (var notice in status["notices"]!.AsArray())
        {
            await person.FixAsync(notice!);
        }

        await person.UntilAsync(0, static status => status["notices"]!.AsArray() is []);
    }

    [Fact]
    public async Task Topics_that_inherit_a_minimum_of_one_are_a_notice()
    {
        await using var cluster = await StartAsync(3, ("min.insync.replicas", ""));
        var person = new OnCall(cluster.BootstrapServers);
        await person.RunAsync("configs --alter --broker-defaults --add-config min.insync.replicas=1");
        await person.RunAsync("topics --create --topic orders");
        await person.RunAsync("topics --create --topic chosen --config min.insync.replicas=1");
        await person.RunAsync("topics --create --topic pair --replication-factor 2");

        var status = await person.UntilAsync(0, static status => (int)status["partitions"]! == 3 && status["notices"]!.AsArray() is [_]);
        await person.ReadsAsync("cluster status", "NOTICE topics-acknowledge-one-copy", "copy: orders.", "No problems.");
        await person.FixAsync(status["notices"]![0]!);

        await person.UntilAsync(0, static status => status["notices"]!.AsArray() is []);
        await person.ReadsAsync("configs --describe --all --topic orders", "min.insync.replicas=2");
    }

    [Theory]
    [InlineData(3, "--replication-factor 1", "min.insync.replicas=1 sensitive=false synonyms={DEFAULT_CONFIG")]
    [InlineData(1, "--replication-factor 3", "min.insync.replicas=2 sensitive=false synonyms={DEFAULT_CONFIG")]
    [InlineData(1, "--replication-factor 3 --min-insync-replicas 1", "min.insync.replicas=1 sensitive=false synonyms={DYNAMIC_TOPIC")]
    public async Task The_default_minimum_follows_a_new_replication_factor(int before, string change, string expected)
    {
        await using var cluster = await StartAsync(3, ("min.insync.replicas", ""));
        var person = new OnCall(cluster.BootstrapServers);
        await person.RunAsync($"topics --create --topic orders --replication-factor {before}");
        await person.UntilAsync(0, static status => (int)status["partitions"]! == 1);

        await person.RunAsync($"topics --alter --topic orders {change}");

        await person.ReadsAsync("configs --describe --all --topic orders", expected);
    }

    [Theory]
    [InlineData("topics --create --topic payments --replica-assignment 1:2")]
    [InlineData("configs --alter --topic orders --add-config retention.ms=1000")]
    public async Task A_repair_that_reaches_a_node_without_a_controller_continues_on_another_node(string command)
    {
        await using var cluster = await StartAsync(4);
        var person = new OnCall(cluster.Node(4).Address);
        await person.RunAsync("topics --create --topic orders --replica-assignment 1:2");

        cluster.Node(4).CutOff();

        await person.RunAsync(command);
    }

    [Fact]
    public async Task A_damaged_replica_is_repaired_when_an_intact_one_returns()
    {
        await using var cluster = await StartAsync(3, ("min.insync.replicas", "1"));
        var person = new OnCall(cluster.Node(3).Address);
        await person.RunAsync("topics --create --topic orders --replica-assignment 1:2");
        await person.RunAsync("console-producer --topic orders", "first\n");
        await cluster.Node(2).StopAsync();
        string segment = Path.Combine(cluster.Node(1).DataDirectory, "orders-0", "00000000000000000000.log");
        using (var file = cluster.Node(1).Disk.Open(segment, create: false))
        {
            file.Write("?"u8, file.Length - 3);
        }

        // Only a follower's failure to copy a batch makes the leader check it.
        Dictionary<TopicPartition, ImmutableArray<int>?> move = new() { [new TopicPartition("orders", 0)] = [1, 2, 3] };
        (await cluster.Admin.AlterPartitionReassignmentsAsync(move)).EnsureSuccess();
        await person.SeesAmongOthersAsync("replica-damaged", "orders");

        await cluster.Node(2).StartAgainAsync();
        await person.SeesNoProblemAsync();
    }

    [Fact]
    public async Task A_rolling_restart_under_load_leaves_no_problem_and_no_stray()
    {
        await using var cluster = await StartAsync(3);
        var person = new OnCall(cluster.BootstrapServers);
        await cluster.CreateTopicAsync("orders", 6);
        await using var producer = cluster.CreateProducer<string, string>();

        // A leader that has committed nothing since its start cannot prove its handover clean, and keeps its last records as a stray.
        await Task.WhenAll(Enumerable.Range(0, 6).Select(async partition => await producer.SendAsync(new("orders", partition, null, "first", "value"))));
        foreach (var node in cluster.Nodes)
        {
            Task restart = node.RestartAsync();
            for (int key = 0; !restart.IsCompleted; key++)
            {
                await Task.WhenAll(Enumerable.Range(key, 20).Select(async one => await producer.SendAsync(new("orders", $"{one}", "value"))));
            }

            await restart;
            await person.SeesNoProblemAsync();
        }

        // The status ignores the strays of unconfirmed records, but each of them comes with a warning.
        Assert.DoesNotContain(
            cluster.Nodes.SelectMany(static node => node.Disk.Directories(node.DataDirectory)),
            static name => name.EndsWith("-stray", StringComparison.Ordinal));
    }

    private static Task<KafkaCluster> StartAsync(int brokers, params (string Key, string Value)[] settings) =>
        KafkaCluster.StartAsync(new KafkaClusterOptions { Brokers = brokers, InMemoryDisk = true, Configuration = settings.ToDictionary() });
}
