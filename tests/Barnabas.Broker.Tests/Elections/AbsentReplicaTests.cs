using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Protocol.Errors;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Elections;

/// <summary>Broker 2 leaves while broker 1 leads. Broker 1 keeps nothing but its disk when it is killed, as in a new pod.</summary>
[Slow]
public sealed class AbsentReplicaTests
{
    private const string Topic = "orders";
    private const string Segment = $"{QuorumSite.DataDirectory}/{Topic}-0/00000000000000000000.log";

    private readonly MemoryDisk _disk = new(TimeProvider.System);

    private bool HasRecordedAbsence =>
        _disk.Files(QuorumSite.DataDirectory).Any(static name => name.StartsWith("absent-broker-2-", StringComparison.Ordinal));

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public async Task Last_replica_leads_again_only_if_it_has_what_the_absent_one_has(bool isWhole, bool hasCatalog)
    {
        var log = new LogLines();
        await using var site = await QuorumSite.StartAsync(options => options with { Logging = log });
        var last = await StartAsync(site);
        var other = await site.StartBrokerAsync(2);
        if (hasCatalog)
        {
            // Its topic makes leader epochs jump.
            await QuorumSite.CreateTopicAsync(last, "__remote_log_metadata", 1);
        }

        await QuorumSite.CreateTopicAsync(last, Topic, 1, 2);
        await QuorumSite.UntilWrittenAsync(last, Topic);
        await other.StopAsync();
        await QuorumSite.UntilAsync(() => HasRecordedAbsence);
        long offset = await ZooKeeperSite.ProduceAsync(last, Topic);

        var fetch = EmbeddedBroker.FetchRequestOf(Topic, 0);
        fetch.ReplicaId = 2;
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await ZooKeeperSite.CallAsync(last, fetch, 12)).Responses[0].Partitions[0].ErrorCode);

        await last.KillAsync();
        if (isWhole)
        {
            Assert.Equal(offset + 1, await ZooKeeperSite.ProduceAsync(await StartAsync(site), Topic));
            return;
        }

        _disk.DeleteFile(Segment);
        await StartAsync(site);
        await log.LineAsync("broker 1 ends at offset 0");
        Assert.Equal(-1, site.PartitionOf(Topic).Leader);
    }

    [Fact]
    public async Task End_that_was_recorded_under_an_earlier_leader_proves_nothing()
    {
        var log = new LogLines();
        await using var site = await QuorumSite.StartAsync(options => options with { Logging = log });
        var last = await StartAsync(site);
        var other = await site.StartBrokerAsync(2);
        await QuorumSite.CreateTopicAsync(last, Topic, 1, 2);
        await other.StopAsync();
        await QuorumSite.UntilAsync(() => HasRecordedAbsence);
        await QuorumSite.UntilWrittenAsync(last, Topic);
        await last.KillAsync();
        string name = _disk.Files(QuorumSite.DataDirectory).Single(static name => name.StartsWith("absent-", StringComparison.Ordinal));
        string path = $"{QuorumSite.DataDirectory}/{name}";
        long length = _disk.FileLength(path);

        last = await StartAsync(site);
        long offset = await ZooKeeperSite.ProduceAsync(last, Topic);
        await last.KillAsync();

        // As if an earlier release had led, which records nothing.
        using (var file = _disk.Open(path, create: false))
        {
            file.SetLength(length);
        }

        await StartAsync(site);
        await log.LineAsync($"broker 1 ends at offset {offset + 1}");
        Assert.Equal(-1, site.PartitionOf(Topic).Leader);
    }

    [Fact]
    public async Task Broker_that_returns_without_a_restart_is_no_longer_recorded_as_absent()
    {
        await using var site = await QuorumSite.StartAsync(settings: "broker.session.timeout.ms=4000");
        var leader = await StartAsync(site);
        await site.StartBrokerAsync(2);
        await QuorumSite.CreateTopicAsync(leader, Topic, 1, 2);

        site.Network.CutOff("broker-2");
        await QuorumSite.UntilAsync(() => HasRecordedAbsence);
        await QuorumSite.UntilWrittenAsync(leader, Topic);
        site.Network.Heal("broker-2");

        await QuorumSite.UntilAsync(() => site.PartitionOf(Topic).Isr.Length == 2 && !HasRecordedAbsence);
    }

    private Task<KafkaBroker> StartAsync(QuorumSite site) => site.StartBrokerAsync(1, adjust: options => options with { Disk = _disk });
}
