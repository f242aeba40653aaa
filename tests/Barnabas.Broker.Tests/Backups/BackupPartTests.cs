using System.Collections.Concurrent;
using System.Text;
using Barnabas.Broker.Backups;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Testing.Disks;
using Microsoft.Extensions.Logging;
using TopicPartition = Barnabas.Client.TopicPartition;

namespace Barnabas.Broker.Tests.Backups;

public sealed class BackupPartTests : IDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    private readonly SimulatedStore _store = new();
    private readonly ConcurrentQueue<string> _calls = [];
    private readonly LogLines _log = new() { Lowest = LogLevel.Warning };
    private volatile bool _isFailing;

    public BackupPartTests() => _store.Outcome = (call, key) =>
    {
        _calls.Enqueue($"{call} {key}");
        return _isFailing && key.Contains("/backups/") ? StoreOutcome.Fail : StoreOutcome.Succeed;
    };

    [Fact]
    public async Task Only_what_has_changed_is_touched_and_a_failing_store_delays_only_the_backup()
    {
        await using KafkaBroker broker = await StartAsync();
        await using var admin = new AdminClient(new AdminOptions { BootstrapServers = $"127.0.0.1:{broker.Listeners[0].Port}" });
        (await admin.CreateTopicsAsync([new NewTopic("orders", 20, 1)])).EnsureSuccess();
        await CommitAsync(admin, 11);
        await UntilSavedAsync("\"offset\":11");
        await RoundsAsync(2);

        _calls.Clear();
        await CommitAsync(admin, 12);
        await UntilSavedAsync("\"offset\":12");
        await RoundsAsync(3);
        string[] touched = [.. _calls.Where(static call => call.Contains("/backups/") && !call.Contains("/heartbeats/"))];
        Assert.Contains("/offsets/", Assert.Single(touched, static call => call.StartsWith("TryPut ")));
        Assert.All(touched, static call => Assert.Contains("/offsets/", call));

        _isFailing = true;
        await CommitAsync(admin, 13);
        await Poll.UntilAsync("a warning", Bound, () => _log.Texts.Any(IsWarning));
        _calls.Clear();
        await Poll.UntilAsync("further failures", Bound, () => _calls.Count >= 10);
        Assert.Single(_log.Texts, IsWarning);
        _isFailing = false;
        await UntilSavedAsync("\"offset\":13");
    }

    [Fact]
    public async Task A_new_cluster_with_the_same_id_writes_nothing()
    {
        await using (await StartAsync())
        {
            await RoundsAsync(2);
        }

        _calls.Clear();
        _log.Lines.Clear();
        await using KafkaBroker empty = await StartAsync();
        await Poll.UntilAsync("a warning", Bound, () => _log.Texts.Any(static line => line.Contains("belongs to")));
        Assert.DoesNotContain(_calls, static call => call.Contains("Put "));
    }

    /// <summary>A cluster that starts from an old copy of its disks has lower epochs than its backup.</summary>
    [Fact]
    public async Task An_object_that_cannot_be_replaced_is_reported_until_it_can()
    {
        await using KafkaBroker broker = await StartAsync();
        await using var admin = new AdminClient(new AdminOptions { BootstrapServers = $"127.0.0.1:{broker.Listeners[0].Port}" });
        await RoundsAsync(2);
        string key = Assert.Single(_store.Keys, static key => key.EndsWith("/cluster.json"));
        await _store.PutAsync(key, ObjectContent.Of("""{"version":1,"writerEpoch":77}"""u8.ToArray()), CancellationToken.None);

        (await admin.CreateTopicsAsync([new NewTopic("orders", 1, 1)])).EnsureSuccess();
        await Poll.UntilAsync("a warning", Bound, () => _log.Texts.Any(line => IsWarning(line) && line.Contains(key)));
        Assert.Contains("backing up", broker.Monitor.Impairment);

        await _store.DeleteAsync(key, CancellationToken.None);
        await UntilSavedAsync("\"orders\"");
        await Poll.UntilAsync("the recovery", Bound, () => broker.Monitor.Impairment is null);
    }

    /// <summary>As after a start on empty disks, under controllers that have survived.</summary>
    [Fact]
    public async Task An_empty_replica_keeps_its_saved_position()
    {
        var disk = new MemoryDisk(TimeProvider.System);
        Guid orders;
        await using (KafkaBroker broker = await StartAsync(disk))
        {
            await using var admin = new AdminClient(new AdminOptions { BootstrapServers = $"127.0.0.1:{broker.Listeners[0].Port}" });
            (await admin.CreateTopicsAsync([new NewTopic("orders", 1, 1)])).EnsureSuccess();
            await UntilSavedAsync("\"orders\"");
            await RoundsAsync(1);
            orders = broker.Image.Topics.Find("orders")!.Id;
        }

        string key = Assert.Single(_store.Keys, static key => key.Contains("/positions/"));
        var backup = new BackupStore(_store, KafkaUuid.Parse(key.Split('/')[2]));
        var kept = new SavedPosition(orders, 0, 0, 5, 40);
        var saved = new PositionsBackup { WriterEpoch = 0, Positions = [kept, kept with { TopicId = Guid.AllBitsSet }] };
        await backup.CreateAsync(BackupStore.PositionsOf(1), saved, BackupJson.Default.PositionsBackup, default);
        await using KafkaBroker again = await StartAsync(disk);
        await RoundsAsync(2);
        Assert.Equal([kept], BackupJson.Parse(_store[key], BackupJson.Default.PositionsBackup).Positions);
    }

    [Fact]
    public async Task A_store_that_hangs_delays_no_write_and_one_pack_then_has_all_partitions()
    {
        await using KafkaBroker broker = await StartAsync(records: "auto");
        string servers = $"127.0.0.1:{broker.Listeners[0].Port}";
        await using var admin = new AdminClient(new AdminOptions { BootstrapServers = servers });
        (await admin.CreateTopicsAsync([new NewTopic("orders", 20, 1)])).EnsureSuccess();
        await using var producer = new KafkaProducer<string, string>(new ProducerOptions { BootstrapServers = servers, TransactionalId = "a" });
        await producer.InitTransactionsAsync();
        _store.Outcome = static (_, key) => key.EndsWith(".pack") ? StoreOutcome.Stall : StoreOutcome.Succeed;
        await TransactAsync("first");
        await Poll.UntilAsync("an upload", Bound, () => _store.Stalled > 0);

        await TransactAsync("second");
        await TransactAsync("third");
        _store.Heal();

        await UntilSavedAsync("third-19");
        Assert.Contains(_store.Keys, key => Encoding.UTF8.GetString(_store[key] ?? []).Split("third-").Length == 21);

        _store.Outcome = static (_, key) => key.EndsWith(PointList.Name) ? StoreOutcome.Fail : StoreOutcome.Succeed;
        await Poll.UntilAsync("the report", Bound, () => broker.Monitor.Impairment?.Contains("restore point") == true);

        async Task TransactAsync(string word)
        {
            producer.BeginTransaction();
            await Task.WhenAll(Enumerable.Range(0, 20).Select(index => producer.SendAsync(new("orders", index, null, "", $"{word}-{index}"))));
            await producer.CommitTransactionAsync();
        }
    }

    public void Dispose() => _store.Dispose();

    private static bool IsWarning(string line) => line.StartsWith("Tiered storage: backing up for barnabas restore fails");

    private static async Task CommitAsync(AdminClient admin, long offset) => (await admin.AlterConsumerGroupOffsetsAsync(
        "billing", new Dictionary<TopicPartition, OffsetAndMetadata> { [new("orders", 0)] = new(offset) })).EnsureSuccess();

    private Task UntilSavedAsync(string text) =>
        Poll.UntilAsync(text, Bound, () => _store.Keys.Any(key => Encoding.UTF8.GetString(_store[key] ?? []).Contains(text)));

    private Task RoundsAsync(int count)
    {
        int target = Rounds() + count;
        return Poll.UntilAsync("heartbeats", Bound, () => Rounds() >= target);

        int Rounds() => _calls.Count(static call => call.StartsWith("TryPut ") && call.Contains("/heartbeats/"));
    }

    private Task<KafkaBroker> StartAsync(MemoryDisk? disk = null, string records = "false") => KafkaBroker.StartAsync(new BrokerOptions
    {
        Configuration = BrokerConfiguration.Parse(new Dictionary<string, string>
        {
            ["node.id"] = "1",
            ["listeners"] = "PLAINTEXT://127.0.0.1:0",
            ["log.dirs"] = Path.Combine(Path.GetTempPath(), "barnabas-in-memory"),
            ["offsets.topic.replication.factor"] = "1",
            ["transaction.state.log.replication.factor"] = "1",
            ["transaction.state.log.min.isr"] = "1",
            ["transaction.state.log.num.partitions"] = "1",
            ["offsets.topic.num.partitions"] = "4",
            ["barnabas.remote.storage.url"] = "file:///C:/injected",
            ["barnabas.remote.storage.backup.interval.ms"] = "20",
            ["barnabas.remote.storage.backup.records"] = records,
            ["remote.log.manager.task.interval.ms"] = "20",
            ["rlmm.config.remote.log.metadata.topic.num.partitions"] = "1",
        }),
        ClusterId = "tUhPDcXgTYqq51kyxS8Cjg",
        Disk = disk ?? new MemoryDisk(TimeProvider.System),
        ObjectStore = _store,
        Logging = _log,
    });
}
