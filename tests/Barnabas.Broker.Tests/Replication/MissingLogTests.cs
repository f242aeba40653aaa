using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Management;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Replication;

[Slow]
public sealed class MissingLogTests
{
    private const string Topic = "orders";
    private const string LogPath = $"{QuorumSite.DataDirectory}/{Topic}-0";

    private readonly FaultyDisk _disk = new(new MemoryDisk(TimeProvider.System));
    private readonly LogLines _log = new();

    [Fact]
    public async Task Loss_of_a_replica_that_opens_late_is_reported_once()
    {
        await using var site = await WriteAndStopAsync();
        var broker = await StartWithoutRoomForTheLogAsync(site);

        _disk.CreatingDirectory = null;
        await QuorumSite.UntilAsync(() => broker.Partitions.FindReplica(Topic, 0, out _) == ErrorCode.None);

        AssertReportedOnce();
    }

    [Fact]
    public async Task Loss_of_a_replica_that_stays_offline_is_reported_and_leaves_the_next_start_clean()
    {
        await using var site = await WriteAndStopAsync();
        var broker = await StartWithoutRoomForTheLogAsync(site);

        await broker.StopAsync();

        AssertReportedOnce();
        using var logs = LogManager.Open(new LogManagerOptions
        {
            LogDirectories = [QuorumSite.DataDirectory],
            Context = new(TimeProvider.System, new Random(1)) { Disk = _disk },
        });
        Assert.True(logs.HadCleanShutdown);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Failed_start_does_not_hide_a_loss(bool keepsDirectory)
    {
        await using var site = await WriteAndStopAsync();
        _disk.DeleteDirectory(LogPath);
        if (keepsDirectory)
        {
            _disk.CreateDirectory(LogPath);
        }

        await Assert.ThrowsAsync<BrokerStartException>(
            () => StartAsync(site, "controller.quorum.voters=9@controller:9999", "initial.broker.registration.timeout.ms=200"));
        var broker = await StartAsync(site);
        await broker.StopAsync();
        await StartAsync(site);

        AssertReportedOnce();
    }

    [Fact]
    public async Task Damaged_log_does_not_hide_an_emptied_one()
    {
        await using var site = await WriteAndStopAsync();
        var broker = await StartAsync(site);
        await QuorumSite.CreateTopicAsync(broker, "other", 1);
        await QuorumSite.UntilWrittenAsync(broker, "other");
        await broker.StopAsync();
        _disk.DeleteFile($"{QuorumSite.DataDirectory}/other-0/00000000000000000000.log");
        _disk.DeleteDirectory(LogPath);
        _disk.CreateDirectory(LogPath);

        await StartAsync(site);

        AssertReportedOnce();
        Assert.Contains("other-0 has lost flushed records", _log.ToString());
    }

    private void AssertReportedOnce() =>
        Assert.Single(_log.Texts, static text => text.Contains($"{Topic}-0 had reached offset 1, but its files are gone"));

    private Task<KafkaBroker> StartAsync(QuorumSite site, params string[] settings) =>
        site.StartBrokerAsync(1, adjust: options => options with { Disk = _disk, Logging = _log }, settings: settings);

    private async Task<QuorumSite> WriteAndStopAsync()
    {
        var site = await QuorumSite.StartAsync();
        var broker = await StartAsync(site);
        await QuorumSite.CreateTopicAsync(broker, Topic, 1);
        await QuorumSite.UntilWrittenAsync(broker, Topic);
        await broker.StopAsync();
        return site;
    }

    private async Task<KafkaBroker> StartWithoutRoomForTheLogAsync(QuorumSite site)
    {
        _disk.DeleteDirectory(LogPath);
        _disk.CreatingDirectory = static path =>
        {
            if (path.Contains(Topic, StringComparison.Ordinal))
            {
                throw FaultyDisk.Full();
            }
        };
        var broker = await StartAsync(site);
        await _log.LineAsync($"The log of {Topic}-0 cannot be opened");
        return broker;
    }
}
