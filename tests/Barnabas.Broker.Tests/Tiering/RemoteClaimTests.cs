using Barnabas.Broker.Background;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Claims;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Testing.Time;
using Barnabas.Threading;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Tiering;

public sealed class RemoteClaimTests
{
    private const string DeleteErrors = "kafka.server.brokertopicmetrics.remotedeleteerrors";

    private static readonly byte[] Other = """{"format":1,"clusterId":"other","metadataTopicId":"2MWwcwcRQZC_4HSU4j5F9A"}"""u8.ToArray();

    private readonly SimulatedStore _store = new();
    private readonly ManualTime _time = new();
    private readonly RemoteClaim _claim;

    public RemoteClaimTests()
    {
        var topic = new TopicRecord { Name = RemoteMetadataRecords.Topic, TopicId = Guid.AllBitsSet };
        MetadataImage image = MetadataImage.Empty.After([new VersionedRecord(topic, 0)]);
        var tasks = new NodeTasks(Threads.System, _time, NullLogger.Instance);
        var metadata = new RemoteMetadata(partitions: 0, brokerId: 1, new RemoteCatalog(), () => image, problems: null!, tasks);
        _claim = new RemoteClaim(new AgreeableStore(_store), "us", metadata, TimeSpan.FromHours(1), tasks)
        {
            RequireIdentity = static (_, _) => Task.CompletedTask,
        };
    }

    private GuardedStore Guarded => new(_store, _claim.RequireLeaseAsync);

    [Fact]
    public async Task A_claim_counts_only_if_it_is_read_back()
    {
        Before(StoreCall.TryPut, () => _store[StoreClaims.Key] = Other);
        await RefusedAsync(_claim.RequireAsync(default));
    }

    [Fact]
    public async Task Only_a_change_renews_the_lease_and_none_follows_its_end()
    {
        await _claim.RequireAsync(default);
        int readings = _store.Count(StoreCall.Get);
        await Guarded.TryPutAsync("a", Other, null, default);
        LoseClaim();
        await _claim.RequireAsync(default);
        Assert.Equal(readings, _store.Count(StoreCall.Get));

        await RefusedAsync(Guarded.DeleteAsync("a", default));
        await RefusedAsync(Guarded.PutAsync("b", ObjectContent.Of(Other), default));
        await RefusedAsync(Guarded.TryPutAsync("c", Other, null, default));
        Assert.Equal([StoreClaims.Key, "a"], _store.Keys);
        Assert.Equal(readings + 1, _store.Count(StoreCall.Get));
    }

    [Fact]
    public async Task A_reading_that_outlasts_the_lease_grants_none()
    {
        Before(StoreCall.Get, () => _time.Advance(StoreClaims.Lease));
        await RefusedAsync(Guarded.DeleteAsync("a", default), "takes more than 10 s");
        _store.Heal();
        await Guarded.DeleteAsync("a", default);
    }

    [Fact]
    public async Task A_failed_reading_does_not_stop_all_work_for_a_task_interval()
    {
        _store[StoreClaims.Key] = [];
        await RefusedAsync(Guarded.DeleteAsync("a", default), "is damaged");
        await _store.DeleteAsync(StoreClaims.Key, default);
        await RefusedAsync(_claim.RequireAsync(default), "is damaged");
        _time.Advance(StoreClaims.Lease);
        await _claim.RequireAsync(default);
    }

    [Fact]
    public Task An_upload_ends_with_the_lease() => RefusedAsync(Guarded.PutAsync("a", new SlowContent(LoseClaim), default));

    [Fact]
    public async Task A_batch_of_deletions_stops_when_the_claim_is_lost()
    {
        await using var site = await TieredSite.StartAsync(store: _store);
        await site.CreateTopicAsync("orders");
        await site.ProduceAsync("orders", 7);
        await site.UntilLocalStartAsync("orders", 6);
        _store.Outcome = static (call, _) => call == StoreCall.Delete ? StoreOutcome.Stall : StoreOutcome.Succeed;
        Assert.Null(await site.AlterAsync("orders", "retention.bytes=1"));
        await QuorumSite.UntilAsync(() => _store.Stalled == 1);

        _store[StoreClaims.Key] = Other;
        await site.UntilLoggedAsync("belongs to cluster other");
        _store.Heal();

        await QuorumSite.UntilAsync(() => site.Metric(DeleteErrors) > 0 || _store.Count(StoreCall.Delete) > 1);
        Assert.Equal(1, _store.Count(StoreCall.Delete));
    }

    private static async Task RefusedAsync(Task call, string reason = "belongs to cluster other") =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<ObjectStoreException>(() => call)).Message);

    private void LoseClaim()
    {
        _store[StoreClaims.Key] = Other;
        _time.Advance(StoreClaims.Lease);
    }

    private void Before(StoreCall kind, Action step) => _store.Outcome = (call, _) =>
    {
        if (call == kind)
        {
            step();
        }

        return StoreOutcome.Succeed;
    };

    private sealed class SlowContent(Action meanwhile) : ObjectContent
    {
        public override long Length => 1;

        public override ValueTask ReadAsync(long position, Memory<byte> destination, CancellationToken cancellation)
        {
            meanwhile();
            return ValueTask.CompletedTask;
        }
    }
}
