using System.Text;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Client.Serialization;
using Barnabas.Client.Tables;
using Barnabas.Client.Tables.Reading;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Tables;

/// <summary>What the suite for any broker cannot cause.</summary>
public sealed class KafkaTableTests
{
    private const string Topic = "prices";

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private readonly LogLines _log = new();

    [Fact]
    public async Task A_truncation_takes_back_the_records_that_the_log_has_lost()
    {
        await using FakeCluster fake = Fake();
        await WriteAsync(fake, "a", "kept");
        await WriteAsync(fake, "a", "lost");
        await WriteAsync(fake, "b", "lost");
        await using var table = new KafkaTable<string, string>(Topic, OptionsFor(fake));
        await table.WaitUntilReadyAsync().WaitAsync(Bound);

        fake.Partition(Topic, 0).TruncateTo(1);
        fake.Partition(Topic, 0).MoveTo(fake.Brokers.First(broker => broker.Id != fake.Partition(Topic, 0).Leader).Id);

        await Poll.UntilAsync("the table has reloaded", Bound, () => !table.ContainsKey("b"));
        Assert.Equal(KeyValuePair.Create("a", "kept"), Assert.Single(table));
        await _log.LineAsync("a partition has lost the records at the table's position");
    }

    [Fact]
    public async Task A_table_that_may_have_missed_tombstones_reads_the_topic_again()
    {
        await using FakeCluster fake = Fake();
        await WriteAsync(fake, "a", "1");
        var time = new RunningTime(TimeProvider.System);
        await using var table = new KafkaTable<string, string>(Topic, OptionsFor(fake) with { Time = time });
        await table.WaitUntilReadyAsync().WaitAsync(Bound);
        string before = table["a"];

        time.Advance(TimeSpan.FromHours(25));

        await _log.LineAsync("behind for longer than delete.retention.ms");
        await Poll.UntilAsync("the table has reloaded", Bound, () => !ReferenceEquals(before, table["a"]) && table.Status.Problem is null);
        Assert.Contains(_log.Texts, static text => text.Contains("Allow the client DescribeConfigs"));
    }

    [Fact]
    public async Task A_new_topic_in_a_cluster_with_another_id_replaces_the_content_only_once_it_is_filled()
    {
        await using FakeCluster empty = Fake("another");

        // Fakes number their topics alike, and the same id would mean a restored cluster.
        empty.RemoveTopic(Topic);
        empty.AddTopic(Topic);
        await WriteAsync(empty, "a", "new");
        FakeCluster lost = Fake();
        var dialer = new SwitchedDialer { Target = lost.Dialer };
        await using var table = new KafkaTable<string, string>(
            Topic, OptionsFor(lost) with { Dialer = dialer }, new() { RefillTime = TimeSpan.MaxValue });
        await using (lost)
        {
            await Task.WhenAll(WriteAsync(lost, "a", "old"), WriteAsync(lost, "b", "old"));
            await table.WaitUntilCurrentAsync();
        }

        dialer.Target = empty.Dialer;

        await Poll.UntilAsync("the table has read the new topic", Bound, () =>
            table.Count < 2 || table.Status.Problem?.Contains("fewer keys than the old one") == true);
        Assert.Equal(["old", "old"], table.Values);
        await table.WaitForAsync(await WriteAsync(empty, "b", "new"));
        Assert.Equal(["new", "new"], table.Values);
    }

    [Fact]
    public async Task A_table_that_runs_out_of_memory_says_what_to_do()
    {
        await using FakeCluster fake = Fake();
        await WriteAsync(fake, "{}", "1");
        await using var table = new KafkaTable<HugeKey, string>(Topic, OptionsFor(fake) with { KeyDeserializer = Deserializers.Json<HugeKey>() });

        await Poll.UntilAsync("the advice", Bound, () => table.Status.Problem?.Contains("Give the process more memory, or keep the data") == true);
        Assert.Contains("MaxBytes counts serialized bytes", table.Status.Error!.Message);
    }

    [Fact]
    public void A_table_that_grows_warns_once_the_heap_is_nearly_full()
    {
        var warnings = new TableWarnings(Topic, TimeProvider.System, _log.CreateLogger("table"));

        warnings.OnGrown(tableBytes: 30, heapBytes: 70, maxHeapBytes: 100);
        warnings.OnGrown(tableBytes: 40, heapBytes: 80, maxHeapBytes: 100);

        Assert.Contains("has grown to 40 bytes, and the process uses 80 of the 100 bytes", Assert.Single(_log.Texts));
    }

    [Fact]
    public async Task A_look_up_does_not_wait_for_a_table_that_is_applying_a_record()
    {
        await using FakeCluster fake = Fake();
        await WriteAsync(fake, "a", "1");
        var keys = new BlockingKeys();
        await using var table = new KafkaTable<BlockingKey, string>(Topic, OptionsFor(fake) with { KeyDeserializer = keys });
        await table.WaitUntilReadyAsync().WaitAsync(Bound);
        try
        {
            await WriteAsync(fake, BlockingKey.Blocks, "2");
            await keys.Entered.Task.WaitAsync(Bound);

            var seen = await Task.Run(() => (table[new BlockingKey("a", keys)], table.Count, table.Values.Single())).WaitAsync(Bound);
            Assert.Equal(("1", 1, "1"), seen);
        }
        finally
        {
            keys.Released.SetResult();
        }
    }

    [Fact]
    public async Task Keys_that_compare_by_reference_fail_the_table()
    {
        await using FakeCluster fake = Fake();
        await WriteAsync(fake, "[1]", "1");
        await using var table = new KafkaTable<List<int>, string>(Topic, OptionsFor(fake) with { KeyDeserializer = Deserializers.Json<List<int>>() });

        var failure = await Assert.ThrowsAsync<KafkaException>(() => table.WaitUntilReadyAsync().WaitAsync(Bound));
        Assert.Contains("implement Equals and GetHashCode", failure.Message);
    }

    [Fact]
    public async Task A_registry_that_is_down_holds_the_table_up_and_makes_no_record_unreadable()
    {
        await using FakeCluster fake = Fake();
        var values = new RegistryValues();
        await using var table = new KafkaTable<string, string>(
            Topic, OptionsFor(fake) with { ValueDeserializer = values }, new() { MaxStaleness = TimeSpan.FromMilliseconds(1) });
        await table.WaitUntilReadyAsync().WaitAsync(Bound);
        RecordMetadata sent = await WriteAsync(fake, "a", "1");

        await Poll.UntilAsync("the status names the registry", Bound, () =>
            table.Status is { Error: SchemaRegistryUnavailableException, Problem: { } problem } && problem.Contains("has fallen behind"));
        values.IsUp = true;
        await table.WaitForAsync(sent);
        Assert.Equal("1", table["a"]);
    }

    [Fact]
    public async Task A_wait_for_a_record_that_does_not_come_times_out_and_one_for_another_topic_is_refused()
    {
        await using FakeCluster fake = Fake();
        await using var table = new KafkaTable<string, string>(Topic, OptionsFor(fake) with { DefaultApiTimeoutMs = 50 });
        var never = new RecordMetadata(new TopicPartition(Topic, 0), 5, 0, 1, 1);

        Assert.Contains("has not read prices-0@5", (await Assert.ThrowsAsync<KafkaTimeoutException>(() => table.WaitForAsync(never))).Message);
        await Assert.ThrowsAsync<ArgumentException>(() => table.WaitForAsync(never with { Offset = RecordMetadata.UnknownOffset }));
        await Assert.ThrowsAsync<ArgumentException>(() => table.WaitForAsync(never with { TopicPartition = new("other", 0) }));
    }

    [Fact, Slow]
    public async Task A_topic_that_is_being_restored_replaces_the_content_only_when_the_restore_has_ended()
    {
        await using KafkaCluster kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync(Topic);
        await using var producer = kafka.CreateProducer<string, string>();
        await producer.SendAsync(new(Topic, "a", "old"));
        var options = new ConsumerOptions { BootstrapServers = kafka.BootstrapServers, MetadataMaxAgeMs = 100, Logging = _log };
        await using var table = new KafkaTable<string, string>(Topic, options, new() { RefillTime = TimeSpan.MaxValue });
        await table.WaitUntilReadyAsync().WaitAsync(Bound);

        (await kafka.Admin.DeleteTopicsAsync([Topic])).EnsureSuccess();
        await kafka.CreateTopicAsync(Topic, 1, (MirrorSetting.Key, $"{new MirrorSetting(MirrorSetting.Backup, "cluster", Guid.Empty)}"));
        await using var late = new KafkaTable<string, string>(Topic, options);
        await Poll.UntilAsync("both tables wait", Bound, () =>
            new[] { table, late }.All(static one => one.Status.Problem?.Contains("barnabas restore") == true));
        Assert.Equal(("old", false), (table["a"], late.Status.IsReady));

        (await kafka.Admin.IncrementalAlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>>
        {
            [ConfigResource.Topic(Topic)] = [ConfigAlteration.Delete(MirrorSetting.Key)],
        })).EnsureSuccess();
        await late.WaitUntilReadyAsync().WaitAsync(Bound);
        await Poll.UntilAsync("the table has the restored content", Bound, () => table.Count == 0);
    }

    [Fact, Slow]
    public async Task A_table_needs_only_the_right_to_read_and_fails_at_its_start_without_it()
    {
        await using KafkaCluster kafka = await KafkaCluster.StartSecureAsync(new TestUser("reader").Reads(Topic), new TestUser("other"));
        await kafka.CreateTopicAsync(Topic);
        await using var allowed = new KafkaTable<string, string>(Topic, kafka.As("reader", new ConsumerOptions { Logging = _log }));
        await using var refused = new KafkaTable<string, string>(Topic, kafka.As("other", new ConsumerOptions { Logging = _log }));

        await allowed.WaitUntilReadyAsync().WaitAsync(Bound);
        var failure = await Assert.ThrowsAsync<KafkaException>(() => refused.WaitUntilReadyAsync().WaitAsync(Bound));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, failure.Code);
    }

    [Fact]
    public void Options_that_cannot_be_used_are_refused_at_once()
    {
        var consumer = new ConsumerOptions { BootstrapServers = "localhost:9092" };
        Assert.Throws<ClientConfigurationException>(() => new KafkaTable<string, string>(Topic, consumer, new() { MaxBytes = 0 }));
        Assert.Throws<ClientConfigurationException>(() => new KafkaTable<string, Uri>(Topic, consumer));
        Assert.Throws<ClientConfigurationException>(() => new KafkaTable<string, string>(Topic, consumer with { MaxPollRecords = 0 }));
    }

    /// <summary>Refuses to describe the topic's settings.</summary>
    private static FakeCluster Fake(string clusterId = "cluster")
    {
        var fake = new FakeCluster(TimeProvider.System, brokers: 2) { ClusterId = clusterId };
        fake.AddTopic(Topic);
        foreach (FakeBroker broker in fake.Brokers)
        {
            broker.Withdraw(ApiKey.DescribeTopicPartitions);
        }

        fake.On(ApiKey.DescribeConfigs, FakeReply.Answer(new DescribeConfigsResponse
        {
            Results = [new() { ResourceType = 2, ResourceName = Topic, ErrorCode = ErrorCode.TopicAuthorizationFailed }],
        }));
        return fake;
    }

    private static async Task<RecordMetadata> WriteAsync(FakeCluster fake, string key, string value)
    {
        await using var producer = new KafkaProducer<string, string>(new() { BootstrapServers = fake.BootstrapServers, Dialer = fake.Dialer });
        return await producer.SendAsync(new(Topic, key, value));
    }

    private ConsumerOptions OptionsFor(FakeCluster fake) =>
        new() { BootstrapServers = fake.BootstrapServers, Dialer = fake.Dialer, MetadataMaxAgeMs = 100, Logging = _log };

    /// <summary>The table hashes a key while it holds its lock.</summary>
    private sealed record BlockingKey(string Text, BlockingKeys Keys)
    {
        public const string Blocks = "blocks";

        public override int GetHashCode()
        {
            if (Text == Blocks)
            {
                Keys.Entered.TrySetResult();
                Keys.Released.Task.Wait();
            }

            return Text.Length;
        }
    }

    private sealed record HugeKey
    {
        public override int GetHashCode() => new byte[int.MaxValue].Length;
    }

    private sealed class SwitchedDialer : IBrokerDialer
    {
        public volatile IBrokerDialer? Target;

        public Task<KafkaConnection> ConnectAsync(string host, int port, KafkaConnectionOptions options, CancellationToken cancellation) =>
            Target!.ConnectAsync(host, port, options, cancellation);
    }

    private sealed class BlockingKeys : IDeserializer<BlockingKey>
    {
        public TaskCompletionSource Entered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new();

        public BlockingKey Deserialize(ReadOnlySpan<byte> bytes, bool isNull, string topic, Headers? headers) => new(Encoding.UTF8.GetString(bytes), this);
    }

    private sealed class RegistryValues : IDeserializer<string>
    {
        public volatile bool IsUp;

        public string Deserialize(ReadOnlySpan<byte> bytes, bool isNull, string topic, Headers? headers) =>
            IsUp ? Encoding.UTF8.GetString(bytes) : throw new SchemaRegistryUnavailableException("The registry is down.");
    }
}
