using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client.Administration.Topics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.LogDirs;

/// <summary>A broker with the log directories /a and /b starts without /b, or with logs that the metadata does not expect.</summary>
[Slow]
public sealed class MissingDiskTests : IAsyncLifetime
{
    private const string Topic = "orders";
    private const string Pair = "pair";
    private const string Checkpoint = "/a/replication-offset-checkpoint";
    private const string Heartbeats = "broker.heartbeat.interval.ms=100";

    /// <summary>Only for the controller. A broker would also give up on forwarded requests after that time.</summary>
    private static readonly string[] ShortSessions = ["broker.session.timeout.ms=1500", Heartbeats];

    private readonly MemoryDisk _disk = new(TimeProvider.System);
    private readonly MemoryDisk _diskOfSecond = new(TimeProvider.System);
    private readonly FaultyDisk _failing;
    private QuorumSite _site = null!;
    private KafkaBroker _broker = null!;
    private int _starts;
    private int _startsOfSecond;

    public MissingDiskTests() => _failing = new(_disk);

    public async ValueTask InitializeAsync()
    {
        _site = await QuorumSite.StartAsync(adjust: null, ShortSessions);
        await StartAsync();
        await QuorumSite.CreateTopicAsync(_broker, Topic, 1);
        Assert.Equal(0, await ProduceAsync());
        await UntilReportedAsync(Topic);
    }

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Log_whose_move_was_not_reported_is_not_replaced_by_an_empty_one(bool isGivenUp)
    {
        _site.Network.CutOff($"broker-{_starts}");
        await MoveAsync();
        await _broker.KillAsync();
        _disk.MoveDirectory("/b", "/hidden");

        await StartAsync();

        Assert.False(_disk.DirectoryExists("/a/orders-0"));
        await QuorumSite.UntilAsync(() => _broker.Image.Topics.Partition(Topic, 0) is { Leader: < 0 } partition
            && !_broker.Image.Cluster.Broker(1)!.Directories.Contains(partition.DirectoryOf(1)));
        if (isGivenUp)
        {
            await ElectUncleanlyAsync(_broker, Topic);
        }
        else
        {
            await RestartWithDiskAsync();
        }

        Assert.Equal(isGivenUp ? 0 : 1, await ProduceAsync());
        Assert.DoesNotContain(_disk.Files("/a"), static name => name.EndsWith("-moved", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Topic_that_was_created_again_meanwhile_keeps_its_new_log_when_the_disk_returns()
    {
        await MoveAndReportAsync();
        await ProduceAsync();
        await _broker.StopAsync();
        _disk.MoveDirectory("/b", "/hidden");
        await StartAsync("/a");
        await using (var admin = ZooKeeperSite.AdminOf(_broker))
        {
            (await admin.DeleteTopicsAsync([Topic])).EnsureSuccess();
        }

        await QuorumSite.CreateTopicAsync(_broker, Topic, 1);
        Assert.Equal(0, await ProduceAsync());

        await RestartWithDiskAsync();

        Assert.Equal(1, await ProduceAsync());
        Assert.Single(_disk.Directories("/b"), static name => name.EndsWith("-stray", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("/a,/b")]
    [InlineData("/b,/a")]
    public async Task Log_that_was_given_up_is_set_aside_when_its_disk_returns(string directories)
    {
        await MoveAndReportAsync();
        await ProduceAsync();
        await _broker.StopAsync();
        _disk.MoveDirectory("/b", "/hidden");
        await StartAsync("/a");
        await ElectUncleanlyAsync(_broker, Topic);
        Assert.Equal(0, await ProduceAsync());

        await RestartWithDiskAsync(directories);

        Assert.Equal(1, await ProduceAsync());
        Assert.Single(StraysIn("/b"));
    }

    [Theory]
    [InlineData("/a,/b")]
    [InlineData("/b,/a")]
    public async Task Log_whose_move_was_not_reported_wins_over_a_copy_where_the_metadata_expects_it(string directories)
    {
        Copy("/a/orders-0", "/copy");
        _site.Network.CutOff($"broker-{_starts}");
        await MoveAsync();
        await _broker.KillAsync();
        _disk.MoveDirectory("/copy", "/a/orders-0");

        await StartAsync(directories);

        Assert.Equal(1, await ProduceAsync());
        Assert.Single(StraysIn("/a"));
        Assert.Empty(StraysIn("/b"));
    }

    [Fact]
    public async Task Only_replica_stays_offline_if_the_log_that_the_metadata_names_is_behind_the_other()
    {
        Copy("/a/orders-0", "/copy");
        await ProduceAsync();
        await _broker.StopAsync();
        _disk.MoveDirectory("/a/orders-0", "/b/orders-0");
        _disk.MoveDirectory("/copy", "/a/orders-0");

        await StartAsync();
        await _broker.StopAsync();

        Assert.False(_disk.DirectoryExists("/a/orders-0") || _disk.DirectoryExists("/b/orders-0"));
        Assert.Single(StraysIn("/a"));
        _disk.MoveDirectory($"/b/{Assert.Single(StraysIn("/b"))}", "/b/orders-0");
        await StartAsync();
        Assert.Equal(2, await ProduceAsync());
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    [InlineData(false, true, false)]
    public async Task Outdated_log_does_not_lead_while_the_disk_with_the_current_log_is_missing(bool isGivenUp, bool isUnmounted, bool hasNote = true)
    {
        await LeaveOutdatedLogAsync();
        if (!hasNote)
        {
            RemoveNotes("/a/orders-0");
        }

        Guid current = _site.PartitionOf(Topic).DirectoryOf(1);
        if (isUnmounted)
        {
            _disk.MoveDirectory("/b", "/hidden");
        }
        else
        {
            FailSecondDisk();
        }

        await StartAsync();

        // The report of this partition's directory follows any report of the outdated log.
        await QuorumSite.CreateTopicAsync(_broker, "later", 1);
        await UntilReportedAsync("later");
        Assert.Equal((-1, current), (_site.PartitionOf(Topic).Leader, _site.PartitionOf(Topic).DirectoryOf(1)));
        if (isGivenUp)
        {
            await ElectUncleanlyAsync(_broker, Topic);
        }
        else if (isUnmounted)
        {
            await RestartWithDiskAsync();
        }
        else
        {
            await _broker.StopAsync();
            _failing.Using = null;
            await StartAsync();
        }

        Assert.Equal(isGivenUp ? 1 : 2, await ProduceAsync());
    }

    [Fact]
    public async Task Current_log_is_reported_as_set_aside_if_it_returns_after_an_outdated_one_was_elected()
    {
        await LeaveOutdatedLogAsync();
        _disk.MoveDirectory("/b", "/hidden");
        await StartAsync();
        await ElectUncleanlyAsync(_broker, Topic);
        Assert.Equal(1, await ProduceAsync());

        await RestartWithDiskAsync();

        Assert.Contains("unclean", _disk.Files($"/b/{Assert.Single(StraysIn("/b"))}"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Log_that_was_copied_off_a_failing_disk_by_hand_is_used(bool isOverOutdatedLog)
    {
        await LeaveOutdatedLogAsync();
        if (!isOverOutdatedLog)
        {
            _disk.DeleteDirectory("/a/orders-0");
        }

        Copy("/b/orders-0", "/a/orders-0");
        FailSecondDisk();

        await StartAsync();

        Assert.Equal(2, await ProduceAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Directory_with_a_new_id_is_used_while_another_directory_is_offline(bool hasNote)
    {
        await _broker.StopAsync();
        if (!hasNote)
        {
            RemoveNotes("/a/orders-0");
            await QuorumSite.UntilAsync(() => TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() > _disk.LastModified(Checkpoint));
        }

        (MetaProperties.Read(_disk, "/a")! with { DirectoryId = Guid.NewGuid() }).Write(_disk, "/a");
        FailSecondDisk();

        await StartAsync();

        Assert.Equal(1, await ProduceAsync());
    }

    [Fact]
    public async Task Old_log_of_a_move_to_a_lost_disk_is_used_when_it_is_renamed_back()
    {
        _site.Network.CutOff($"broker-{_starts}");
        await MoveAsync();
        await _broker.KillAsync();
        _disk.MoveDirectory("/b", "/hidden");
        Guid source = _site.PartitionOf(Topic).DirectoryOf(1);
        await StartAsync();
        await QuorumSite.UntilAsync(() => _site.PartitionOf(Topic).DirectoryOf(1) != source);
        await _broker.StopAsync();
        string kept = Assert.Single(_disk.Directories("/a"), static name => name.EndsWith("-delete", StringComparison.Ordinal));
        _disk.MoveDirectory($"/a/{kept}", "/a/orders-0");

        await StartAsync();

        Assert.Equal(1, await ProduceAsync());
    }

    [Theory]
    [InlineData("/a", false)]
    [InlineData("/a", true)]
    [InlineData("/a,/b", true)] // The replica heals on the empty mount point, which the returning disk hides.
    public async Task Records_that_an_unclean_election_gave_up_are_reported_when_their_disk_returns_after_the_replica_has_healed(
        string directories, bool isContinued)
    {
        KafkaBroker second = await CreatePairAsync();
        await second.StopAsync();
        await QuorumSite.UntilAsync(() => _site.PartitionOf(Pair).Isr is [1]);
        await ZooKeeperSite.ProduceAsync(_broker, Pair);
        await _broker.KillAsync();
        _disk.DeleteFile("/b/replication-offset-checkpoint");
        _disk.MoveDirectory("/b", "/hidden");
        second = await StartSecondAsync();
        await QuorumSite.UntilAsync(() => _site.PartitionOf(Pair).Leader < 0);
        await ElectUncleanlyAsync(second, Pair);
        if (isContinued)
        {
            Assert.Equal(0, await ZooKeeperSite.ProduceAsync(second, Pair));
        }

        await HealPairAsync(directories);

        await RestartWithDiskAsync();

        await QuorumSite.UntilAsync(() => _site.PartitionOf(Pair).Isr.Length == 2);
        Assert.Contains("unclean", _disk.Files($"/b/{Assert.Single(StraysIn("/b"))}"));
    }

    [Fact]
    public async Task Outdated_log_of_a_replica_that_is_out_of_sync_takes_no_part_in_an_election()
    {
        KafkaBroker second = await CreatePairAsync();
        await _broker.StopAsync();
        _disk.MoveDirectory("/b", "/hidden");
        await HealPairAsync("/a");
        Guid current = _site.PartitionOf(Pair).DirectoryOf(1);
        await _broker.StopAsync();
        await second.StopAsync();
        _disk.MoveDirectory("/hidden", "/b");

        await StartAsync("/b");

        await QuorumSite.CreateTopicAsync(_broker, "later", 1);
        await UntilReportedAsync("later");
        Assert.Equal(current, _site.PartitionOf(Pair).DirectoryOf(1));
        await StartSecondAsync();
        await QuorumSite.UntilAsync(() => _site.PartitionOf(Pair).Isr.Length == 2);
    }

    [Fact]
    public async Task No_empty_log_is_created_until_a_stray_with_the_records_is_removed()
    {
        string stray = $"/b/orders-0.{Guid.Empty:N}-stray";
        await _broker.StopAsync();
        _disk.MoveDirectory("/a/orders-0", stray);

        await StartAsync();

        Assert.False(_disk.DirectoryExists("/a/orders-0") || _disk.DirectoryExists("/b/orders-0"));
        _disk.MoveDirectory(stray, "/hidden");
        Assert.Equal(0, await ProduceAsync());
    }

    private static async Task ElectUncleanlyAsync(KafkaBroker broker, string topic)
    {
        await using var admin = ZooKeeperSite.AdminOf(broker);
        (await admin.ElectLeadersAsync(ElectionType.Unclean, [new(topic, 0)])).EnsureSuccess();
    }

    /// <summary>Stops the broker with two records in /b. The directory /a is as it was before the log moved, with one record.</summary>
    private async Task LeaveOutdatedLogAsync()
    {
        await _broker.StopAsync();
        Copy("/a/orders-0", "/copy");
        byte[] listing = _disk.ReadFile(Checkpoint);
        await StartAsync();
        await MoveAndReportAsync();
        Assert.Equal(1, await ProduceAsync());
        await _broker.StopAsync();
        _disk.MoveDirectory("/copy", "/a/orders-0");
        _disk.ReplaceFile(Checkpoint, listing);
    }

    /// <summary>Apache Kafka and earlier releases do this when they load a log.</summary>
    private void RemoveNotes(string log) =>
        Array.ForEach(Array.FindAll(_disk.Files(log), static name => name.EndsWith(".deleted", StringComparison.Ordinal)), name => _disk.DeleteFile($"{log}/{name}"));

    /// <summary>Returns the second broker. The first broker's log is in /b.</summary>
    private async Task<KafkaBroker> CreatePairAsync()
    {
        KafkaBroker second = await StartSecondAsync();
        await QuorumSite.CreateTopicAsync(_broker, Pair, 1, 2);
        await UntilReportedAsync(Pair);
        return second;
    }

    private async Task HealPairAsync(string directories)
    {
        await StartAsync(directories);
        await QuorumSite.UntilAsync(() => _site.PartitionOf(Pair).Isr.Length == 2);
        await UntilReportedAsync(Pair);
    }

    private void FailSecondDisk() => _failing.Using =
        static path => _ = path.StartsWith(Path.GetFullPath("/b"), StringComparison.Ordinal) ? throw new IOException("Input/output error", 5) : path;

    private Task UntilReportedAsync(string topic) =>
        QuorumSite.UntilAsync(() => _site.Controller.Image.Cluster.Broker(1)!.Directories.Contains(_site.PartitionOf(topic).DirectoryOf(1)));

    private IEnumerable<string> StraysIn(string directory) =>
        _disk.Directories(directory).Where(static name => name.EndsWith("-stray", StringComparison.Ordinal));

    private void Copy(string from, string to)
    {
        _disk.EnsureDirectory(to);
        foreach (string name in _disk.Files(from))
        {
            _disk.ReplaceFile($"{to}/{name}", _disk.ReadFile($"{from}/{name}"));
        }
    }

    /// <summary>Each start is on another host, so that no request of the last one arrives late.</summary>
    private async Task StartAsync(string directories = "/a,/b") =>
        _broker = await _site.StartBrokerAsync(1, $"broker-{++_starts}", options => options with { Disk = _failing }, [$"log.dirs={directories}", "metadata.log.dir=/a", Heartbeats]);

    private Task<KafkaBroker> StartSecondAsync() =>
        _site.StartBrokerAsync(2, $"second-{++_startsOfSecond}", options => options with { Disk = _diskOfSecond }, Heartbeats);

    private async Task RestartWithDiskAsync(string directories = "/a,/b")
    {
        await _broker.StopAsync();
        if (_disk.DirectoryExists("/b"))
        {
            _disk.DeleteDirectory("/b");
        }

        _disk.MoveDirectory("/hidden", "/b");
        await StartAsync(directories);
    }

    private async Task MoveAsync()
    {
        Assert.True(_disk.DirectoryExists("/a/orders-0"));
        var request = new AlterReplicaLogDirsRequest { Dirs = [new() { Path = Path.GetFullPath("/b"), Topics = [new() { Name = Topic, Partitions = [0] }] }] };
        Assert.Equal(ErrorCode.None, (await ZooKeeperSite.CallAsync(_broker, request, 2)).Results[0].Partitions[0].ErrorCode);
        await QuorumSite.UntilAsync(() => _disk.DirectoryExists("/b/orders-0"));
    }

    private async Task MoveAndReportAsync()
    {
        await MoveAsync();
        await QuorumSite.UntilAsync(() => !_disk.Files("/a").Any(static name => name.EndsWith("-moved", StringComparison.Ordinal)));
    }

    private Task<long> ProduceAsync() => ZooKeeperSite.ProduceAsync(_broker, Topic);
}
