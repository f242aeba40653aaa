using Barnabas.Interop.Tests.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Interop.Tests.Durability;

/// <summary>The real fsync of a broker process fails. Nothing that depends on it is acknowledged, and the node stops, because it has no other disk.</summary>
public sealed class FailedSyncTests
{
    private const string Topic = "flushed";

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    [Theory]
    [InlineData(SyncFault.IoError, false)]
    [InlineData(SyncFault.IoError, true)]
    [InlineData(SyncFault.NoSpace, false)]
    [InlineData(SyncFault.NoSpace, true)]
    public async Task Record_whose_sync_has_failed_is_not_acknowledged(int error, bool isTooLargeForJournal)
    {
        await using BrokerProcess broker = await StartAsync();
        using SyncFault fault = isTooLargeForJournal
            ? Fail(broker.PartitionDirectory(Topic, 0), ".log", error)
            : Fail(broker.DataDirectory, "journal-", error);

        Assert.False(await IsAcknowledgedAsync(broker, isTooLargeForJournal ? 300 << 10 : 1));

        await AssertStopsUncleanlyAsync(broker, fault);
    }

    [Fact]
    public async Task Topic_whose_metadata_could_not_be_synced_is_not_created()
    {
        await using BrokerProcess broker = await StartAsync();
        using SyncFault fault = Fail(broker.PartitionDirectory("__cluster_metadata", 0), ".log", SyncFault.IoError);

        Assert.NotNull(await Record.ExceptionAsync(() => TopicAdmin.CreateAsync(broker.Port, "lost", 1)));

        await AssertStopsAsync(broker, fault);
        Assert.False(Directory.Exists(broker.PartitionDirectory("lost", 0)));
    }

    [Fact]
    public async Task Checkpoint_that_cannot_be_synced_fails_its_directory()
    {
        await using BrokerProcess broker = await StartAsync();

        using SyncFault fault = Fail(broker.DataDirectory, "replication-offset-checkpoint", SyncFault.IoError);

        await AssertStopsUncleanlyAsync(broker, fault);
    }

    private static SyncFault Fail(string directory, string name, int error) =>
        SyncFault.Fail(path => Path.GetDirectoryName(path) == directory && Path.GetFileName(path).Contains(name, StringComparison.Ordinal), error);

    private static async Task<BrokerProcess> StartAsync()
    {
        Task<BrokerProcess> starting = await SyncFault.RunAsync(
            static () => BrokerProcess.StartAsync(BrokerKind.Barnabas, ("replica.high.watermark.checkpoint.interval.ms", "500")));
        BrokerProcess broker = await starting;
        try
        {
            await TopicAdmin.CreateAsync(broker.Port, Topic, 1);
            await Poll.UntilAsync($"{Topic} is written", Bound, () => IsAcknowledgedAsync(broker));
            return broker;
        }
        catch
        {
            await broker.DisposeAsync();
            throw;
        }
    }

    private static async Task<bool> IsAcknowledgedAsync(BrokerProcess broker, int bytes = 1)
    {
        try
        {
            await using var connection = await WireConnection.ConnectAsync(broker.Port);
            ProduceResponse response = await connection.AskAsync(Batches.Request(Topic, Batches.Of(new string('x', bytes))), 9);
            return response.Responses[0].PartitionResponses[0].ErrorCode == ErrorCode.None;
        }
        catch (IOException)
        {
            // The node has stopped before it answered.
            return false;
        }
    }

    private static async Task AssertStopsAsync(BrokerProcess broker, SyncFault fault)
    {
        await fault.Hit.WaitAsync(Bound);
        await Poll.UntilAsync("the node stops and says why", Bound, () => !broker.IsAlive && broker.Log.Contains("could not be synced", StringComparison.Ordinal));
    }

    private static async Task AssertStopsUncleanlyAsync(BrokerProcess broker, SyncFault fault)
    {
        await AssertStopsAsync(broker, fault);
        Assert.False(File.Exists(Path.Combine(broker.DataDirectory, ".kafka_cleanshutdown")), broker.Log);
    }
}
