using Barnabas.Client;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Consuming;
using Barnabas.Client.Records;
using Barnabas.Testing;
using Barnabas.Tools.Mirroring;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Mirroring;

/// <summary>An old cluster whose defaults keep records for ever, and a new one whose defaults keep them for an hour.</summary>
public sealed class TwoClusters : IAsyncLifetime
{
    public KafkaCluster Old { get; private set; } = null!;

    public KafkaCluster New { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Old = await KafkaCluster.StartAsync(("log.cleaner.backoff.ms", "50"));
        New = await KafkaCluster.StartAsync(("log.retention.ms", "3600000"));
    }

    public async ValueTask DisposeAsync()
    {
        await Old.DisposeAsync();
        await New.DisposeAsync();
    }
}

/// <summary>Runs the commands with short intervals, on the topics whose names begin with <see cref="Topic"/>.</summary>
public abstract class MirrorTestBase(TwoClusters clusters) : IClassFixture<TwoClusters>, IDisposable
{
    private static readonly MirrorTiming Quick = new() { TickMs = 20, RoundMs = 100, SurveyMs = 300, MaxShortMs = 300, StandstillMs = 200 };

    protected KafkaCluster Old { get; set; } = clusters.Old;

    protected KafkaCluster New { get; set; } = clusters.New;

    protected string Topic { get; } = $"t{Guid.NewGuid():N}";

    protected TopicPartition First => new(Topic, 0);

    protected TemporaryDirectory Files { get; } = new();

    /// <summary>Makes the commands give up at once, for the tests in which they must.</summary>
    protected bool IsImpatient { get; set; }

    protected Action<FileStream> Sync { get; set; } = static _ => { };

    protected string To => $"--bootstrap-server {New.BootstrapServers} --topics {Topic}.*";

    protected string Both => $"{To} --source {FileOf(Old.ClientProperties())}";

    public void Dispose()
    {
        Files.Dispose();
        GC.SuppressFinalize(this);
    }

    protected static async Task<long> OffsetAsync(KafkaCluster cluster, TopicPartition partition, OffsetSpec spec) =>
        (await cluster.Admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [partition] = spec }))[partition].Value.Offset;

    protected static async Task<string?> SettingAsync(KafkaCluster cluster, string topic, string key) =>
        (await cluster.Admin.DescribeConfigsAsync([ConfigResource.Topic(topic)])).Values.Single().Value.Find(key)?.Value;

    protected static async Task SetAsync(KafkaCluster cluster, string topic, string key, string value)
    {
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> change = new() { [ConfigResource.Topic(topic)] = [ConfigAlteration.Set(key, value)] };
        (await cluster.Admin.IncrementalAlterConfigsAsync(change)).EnsureSuccess();
        await Until.ReachedAsync($"{key} is set", async () => await SettingAsync(cluster, topic, key) == value);
    }

    /// <summary>Returns the committed records as "offset key value timestamp headers".</summary>
    protected static async Task<List<string>> ReadAsync(KafkaCluster cluster, TopicPartition partition)
    {
        await using var reader = cluster.CreateConsumer<string?, string?>(
            new ConsumerOptions { IsolationLevel = IsolationLevel.ReadCommitted, AutoOffsetReset = AutoOffsetReset.Earliest, FetchMaxWaitMs = 10 });
        reader.Assign([partition]);
        long end = (await reader.EndOffsetsAsync([partition]))[partition];
        List<string> records = [];
        while (await reader.PositionAsync(partition) < end)
        {
            records.AddRange((await reader.PollAsync(TimeSpan.FromMilliseconds(10))).Select(static record =>
                $"{record.Offset} {record.Key} {record.Value} {record.Timestamp} {string.Join(',', record.Headers.Select(static header => header.Text))}"));
        }

        return records;
    }

    /// <summary>Writes a batch for each value. The text before a colon is the key, and nothing after it makes a tombstone.</summary>
    protected async Task WriteAsync(KafkaCluster cluster, params IEnumerable<string> values)
    {
        await using var producer = cluster.CreateProducer<string?, string?>(new() { LingerMs = 0 });
        foreach (string value in values)
        {
            await producer.SendAsync(RecordOf(value));
        }
    }

    protected ProducerRecord<string?, string?> RecordOf(string value) =>
        new(Topic, 0, null, value.Split(':')[0], value.EndsWith(':') ? null : value, new Headers { { "origin", "test" } });

    protected async Task CommitAsync(KafkaCluster cluster, string group, long offset, string metadata = "") =>
        (await cluster.Admin.AlterConsumerGroupOffsetsAsync(
            Topic + group, new Dictionary<TopicPartition, OffsetAndMetadata> { [First] = new(offset, metadata, LeaderEpoch: 0) })).EnsureSuccess();

    protected async Task<OffsetAndMetadata?> CommittedAsync(KafkaCluster cluster, string group) =>
        (await cluster.Admin.ListConsumerGroupOffsetsAsync(Topic + group, [First]))[First].Value;

    protected async Task<KafkaConsumer<string?, string?>> JoinAsync(KafkaCluster cluster, string group, GroupProtocol? protocol = null)
    {
        var options = new ConsumerOptions { GroupId = Topic + group, EnableAutoCommit = false };
        var member = cluster.CreateConsumer<string?, string?>(options with { GroupProtocol = protocol ?? options.GroupProtocol });
        member.Subscribe([Topic]);
        await Until.ReachedAsync("the member has joined", async () =>
        {
            await member.PollAsync(TimeSpan.FromMilliseconds(10));
            return member.Assignment.Count > 0;
        });
        return member;
    }

    protected string FileOf(IReadOnlyDictionary<string, string> properties)
    {
        string file = Files.Combine(Path.GetRandomFileName());
        File.WriteAllLines(file, properties.Select(static pair => $"{pair.Key}={pair.Value.ReplaceLineEndings(@"\n")}"));
        return file;
    }

    protected async Task<ToolResult> RunAsync(string arguments)
    {
        await using RunningMirror command = Start(arguments);
        return await command.ExitAsync();
    }

    /// <summary>Runs until the copy is complete, and stops.</summary>
    protected async Task CopyAsync(string flags = "")
    {
        await using RunningMirror run = Start($"run {Both} {flags}");
        await run.UntilAsync(RunningMirror.Complete);
        await UntilCopiedAsync();
        await Until.ReachedAsync("the progress is recorded", async () => (await RunAsync($"status {To} --max-age-seconds 3600")).ExitCode == 0);
        (await run.StopAsync()).Succeeded();
    }

    protected async Task CreateAndCopyAsync(params string[] values)
    {
        await Old.CreateTopicAsync(Topic);
        await WriteAsync(Old, values);
        await CopyAsync();
    }

    protected Task UntilCopiedAsync() => Until.ReachedAsync(
        "the ends are equal", async () => await OffsetAsync(New, First, OffsetSpec.Latest) == await OffsetAsync(Old, First, OffsetSpec.Latest));

    protected async Task AssertSameAsync() => Assert.Equal(await ReadAsync(Old, First), await ReadAsync(New, First));

    /// <summary>Makes the new cluster the source.</summary>
    protected void Reverse() => (Old, New) = (New, Old);

    private protected RunningMirror Start(string arguments, MirrorClock? clock = null) => new(
        arguments,
        new MirrorEnvironment(Sync) { Timing = IsImpatient ? Quick with { MaxWaitMs = 2000 } : Quick, Clock = clock },
        name => name is "HOME" or "APPDATA" ? Files.Path : null);
}
