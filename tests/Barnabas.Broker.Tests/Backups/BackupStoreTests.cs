using System.Text;
using Barnabas.Broker.Backups;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Tests.Backups;

public sealed class BackupStoreTests
{
    private const string Key = "_barnabas/backups/2MWwcwcRQZC_4HSU4j5F9A/positions/1.json";

    /// <summary>Later releases must go on reading this.</summary>
    private const string Released =
        """{"version":1,"writerEpoch":7,"positions":[{"topicId":"2MWwcwcRQZC_4HSU4j5F9A","partition":0,"leaderEpoch":3,"start":5,"end":40}]}""";

    private static readonly Guid Id = KafkaUuid.Parse("2MWwcwcRQZC_4HSU4j5F9A");

    private readonly SimulatedStore _store = new();

    private BackupStore Backup => new(_store, Id);

    [Fact]
    public async Task A_writer_of_an_earlier_epoch_replaces_nothing()
    {
        Assert.True(await WriteAsync(epoch: 7, end: 40));
        Assert.False(await WriteAsync(epoch: 6, end: 50));
        Assert.Equal(Released, Encoding.UTF8.GetString(_store[Key]!));
    }

    [Fact]
    public async Task A_write_that_arrives_after_a_later_one_has_no_effect()
    {
        await WriteAsync(epoch: 6, end: 10);
        _store.Outcome = static (call, _) => call == StoreCall.TryPut ? StoreOutcome.ApplyLate : StoreOutcome.Succeed;
        await Assert.ThrowsAsync<ObjectStoreException>(() => WriteAsync(epoch: 6, end: 20));
        _store.Outcome = static (_, _) => StoreOutcome.Succeed;
        await WriteAsync(epoch: 7, end: 40);
        _store.ApplyLateWrites();
        Assert.Equal(Released, Encoding.UTF8.GetString(_store[Key]!));
    }

    /// <summary>A restore does not save the last record.</summary>
    [Theory]
    [InlineData(true, 3, 10, false)]
    [InlineData(true, 3, 9, true)]
    [InlineData(true, 2, 20, true)]
    [InlineData(true, 3, 0, true)]
    [InlineData(false, 3, 10, false)]
    [InlineData(false, 3, 0, true)]
    public async Task An_object_is_set_aside_if_the_next_leader_lacks_its_records(bool hasLast, int epoch, long end, bool isKept)
    {
        var saved = new SchemasBackup { WriterEpoch = 3, Batches = [1], Last = hasLast ? new SavedRecord(9, 3) : null };
        await Backup.CreateAsync("s.json", saved, BackupJson.Default.SchemasBackup, default);
        byte[]? before = _store[Backup.KeyOf("s.json")];
        var history = new EpochHistory([new(epoch, 0), new(4, end)], 50);
        var next = new SchemasBackup { WriterEpoch = 4, Batches = [2] };
        foreach (long offset in new[] { 48, 49 })
        {
            var log = new LeaderLog(history, 4, new SavedRecord(offset, 4));
            Assert.True(await Backup.WriteAsync("s.json", next, log, BackupJson.Default.SchemasBackup, default));
        }

        Assert.Equal(isKept ? before : null, _store[Backup.KeyOf("superseded/s/3-0.json")]);
        Assert.Equal(1, _store.Count(StoreCall.TryPut));
    }

    [Fact]
    public async Task A_damaged_object_is_repaired_and_an_equal_one_is_not_written()
    {
        _store[Key] = [0, 1, 2];
        Assert.True(await WriteAsync(epoch: 7, end: 40));
        Assert.True(await WriteAsync(epoch: 7, end: 40));
        Assert.Equal(1, _store.Count(StoreCall.TryPut));
    }

    [Theory]
    [InlineData("{\"version\"", "\uFEFF\r\n{ \"version\"")]
    [InlineData("\"start\"", "\"ofALaterRelease\":[1],\"start\"")]
    public async Task An_editor_and_further_members_change_nothing(string text, string replacement)
    {
        _store[Key] = Encoding.UTF8.GetBytes(Released.Replace(text, replacement));
        Assert.Equal([new SavedPosition(Id, 0, 3, 5, 40)], (await ReadAsync())!.Positions);
    }

    [Fact]
    public async Task An_object_above_the_first_limit_is_read()
    {
        _store[Key] = Encoding.UTF8.GetBytes(Released.PadRight(5 << 20));
        Assert.Equal(7, (await ReadAsync())!.WriterEpoch);
    }

    [Theory]
    [InlineData("\"version\":1", "\"version\":3", "version 3")]
    [InlineData("\"version\":1,", "", "no member \"version\"")]
    [InlineData("\"start\":5,", "", "start")]
    [InlineData("\"start\":5,", "\"start\":5,\"start\":6,", "Duplicate")]
    [InlineData("[{", "[null,{", "null instead of a value")]
    [InlineData("2MWw", "", "base64url")]
    [InlineData("}]}", "", "intact copy")]
    public async Task A_damaged_object_is_refused_by_its_key_and_the_cause(string text, string replacement, string cause)
    {
        _store[Key] = Encoding.UTF8.GetBytes(Released.Replace(text, replacement));
        var failure = await Assert.ThrowsAsync<ObjectStoreException>(ReadAsync);
        Assert.StartsWith(Key, failure.Message);
        Assert.Contains(cause, failure.Message);
    }

    [Fact]
    public async Task No_secret_reaches_the_store()
    {
        byte[] secret = "hunter2"u8.ToArray();
        IMetadataRecord[] records =
        [
            new UserScramCredentialRecord { Name = "alice", Mechanism = 1, Salt = secret, StoredKey = secret, ServerKey = secret, Iterations = 4096 },
            new DelegationTokenRecord { Owner = "User:bob", Requester = "User:bob", TokenId = "hunter2" },
            new ConfigRecord { ResourceType = 4, ResourceName = "", Name = "listener.name.outside.plain.sasl.jaas.config", Value = "hunter2" },
            new ConfigRecord { ResourceType = 4, ResourceName = "", Name = "my.plugin.key", Value = "hunter2" },
            new ConfigRecord { ResourceType = 4, ResourceName = "", Name = "log.retention.ms", Value = "1000" },
            new ConfigRecord { ResourceType = 4, ResourceName = "1", Name = "ssl.key.password", Value = "hunter2" },
        ];
        MetadataImage image = MetadataImage.Empty.After([.. records.Select(static record => new VersionedRecord(record, 0))]);
        await Backup.WriteAsync(BackupStore.Cluster, BackupContents.OfCluster(image, "id", 0), BackupJson.Default.ClusterBackup, default);

        string json = Encoding.UTF8.GetString(_store[Assert.Single(_store.Keys)]!);
        Assert.DoesNotContain("hunter2", json);
        Assert.DoesNotContain(Convert.ToBase64String(secret)[..8], json);
        ClusterBackup read = (await Backup.ReadAsync(BackupStore.Cluster, BackupJson.Default.ClusterBackup, default))!;
        Assert.Equal([KeyValuePair.Create("log.retention.ms", "1000")], read.BrokerSettings);
        Assert.Equal(
            [
                "the SCRAM credentials of user alice",
                "the delegation tokens of User:bob",
                "the setting listener.name.outside.plain.sasl.jaas.config of all brokers",
                "the setting my.plugin.key of all brokers",
                "the setting ssl.key.password of broker 1",
            ],
            read.Omitted);
    }

    [Theory]
    [InlineData("barnabas.growing.topic.__consumer_offsets", "1")]
    [InlineData("barnabas.applied.shop.AAAAAAAAAAA", "true")]
    public void Marks_of_growing_topics_and_claims_are_saved(string key, string value)
    {
        var mark = new ConfigRecord { ResourceType = 4, ResourceName = "", Name = key, Value = value };

        ClusterBackup backup = BackupContents.OfCluster(MetadataImage.Empty.After([new VersionedRecord(mark, 0)]), "id", 0);

        Assert.Equal([KeyValuePair.Create(key, value)], backup.BrokerSettings);
        Assert.Empty(backup.Omitted);
    }

    private Task<PositionsBackup?> ReadAsync() => Backup.ReadAsync(BackupStore.PositionsOf(1), BackupJson.Default.PositionsBackup, default);

    private Task<bool> WriteAsync(long epoch, long end) => Backup.WriteAsync(
        BackupStore.PositionsOf(1),
        new PositionsBackup { WriterEpoch = epoch, Positions = [new SavedPosition(Id, 0, 3, 5, end)] },
        BackupJson.Default.PositionsBackup,
        default);
}
