using Barnabas.Cli.Restoring;
using Barnabas.Client.Administration;
using Barnabas.Client.Copying;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Storage.Records;
using Barnabas.Testing;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>Each batch has one record, and fills a round.</summary>
public sealed class TopicAppenderTests : IAsyncLifetime
{
    private const string Topic = "orders";
    private const int Window = TopicAppender.MaxRoundsInFlight;
    private static readonly MirrorSetting Setting = new("old", "new", Guid.Empty);
    private static readonly byte[] Value = new byte[TopicAppender.RoundBytes];

    private KafkaCluster _cluster = null!;
    private AdminClient _admin = null!;
    private Guid _id;

    private PartitionLog Log => _cluster.Broker.Logs.Get(new TopicPartition(Topic, 0))!;

    private long LogEnd => Log.LogEndOffset;

    public async ValueTask InitializeAsync()
    {
        _cluster = await KafkaCluster.StartAsync(("barnabas.flush.before.ack", "true"));
        await _cluster.CreateTopicAsync(Topic, 1, (MirrorSetting.Key, $"{Setting}"), ("retention.ms", "-1"));
        _admin = _cluster.CreateAdmin();
        _id = (await _admin.DescribeTopicsAsync([Topic]))[Topic].Value.Id;
    }

    public async ValueTask DisposeAsync()
    {
        _cluster.Disk.Resume();
        await _admin.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Rounds_are_sent_while_a_flush_is_held_and_count_only_after_it()
    {
        await using TopicAppender appender = await BeginAsync();
        await AppendAsync(appender, from: 0, count: 1);
        await appender.FlushAsync();

        _cluster.Disk.Stall();
        Task appending = AppendAsync(appender, from: 1, count: Window + 1);
        await Wait.UntilAsync(() => Task.FromResult(LogEnd > Window));
        Assert.Equal((1 + Window, 1), (LogEnd, appender.Records));

        _cluster.Disk.Resume();
        await appending;
        await appender.FlushAsync();
        Assert.Equal((2 + Window, 2 + Window), (LogEnd, appender.Records));
    }

    [Fact]
    public async Task Rounds_whose_connection_is_lost_are_repeated_without_duplicates()
    {
        await using TopicAppender appender = await BeginAsync();
        await AppendAsync(appender, from: 0, count: 1);
        await appender.FlushAsync();

        _cluster.Disk.Stall();
        await AppendAsync(appender, from: 1, count: Window - 1);
        await Wait.UntilAsync(() => Task.FromResult(LogEnd > 1));
        _cluster.Disconnect();
        _cluster.Disk.Resume();
        await AppendAsync(appender, from: Window, count: 2);
        await appender.FlushAsync();

        Assert.Equal((Window + 2, Window + 2), (LogEnd, appender.Records));
        Assert.Equal(Window + 2, Log.DurableEnd);
    }

    [Fact]
    public async Task An_appender_skips_what_another_run_has_written_meanwhile()
    {
        await using TopicAppender slow = await BeginAsync();
        await using TopicAppender quick = await BeginAsync();
        await AppendAsync(quick, from: 0, count: Window + 1);
        await quick.FlushAsync();

        await AppendAsync(slow, from: 0, count: Window);
        Assert.Equal(Window + 1, slow.EndOf(0));
        await AppendAsync(slow, from: Window, count: 2);
        await slow.FlushAsync();

        Assert.Equal(Window + 2, LogEnd);
    }

    private static async Task AppendAsync(TopicAppender appender, long from, int count)
    {
        for (long offset = from; offset < from + count; offset++)
        {
            using var builder = new RecordBatchBuilder(RecordBatchOptions.Default with { BaseOffset = offset });
            builder.Append(1_700_000_000_000, default(ReadOnlyMemory<byte>?), Value);
            await appender.AppendAsync(0, builder.ToArray());
        }
    }

    private async Task<TopicAppender> BeginAsync()
    {
        var writer = new CopyWriter(_admin.Cluster);
        var appender = new TopicAppender(writer, Topic, _id, Setting, partitions: 1, TimeProvider.System, CancellationToken.None);
        await appender.CatchUpAsync();
        return appender;
    }
}
