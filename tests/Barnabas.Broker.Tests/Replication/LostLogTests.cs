namespace Barnabas.Broker.Tests.Replication;

/// <summary>A start notices logs and segments that were removed.</summary>
public sealed class LostLogTests : ReplicaBench
{
    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("\n")]
    [InlineData("garbage")]
    public void Lost_recovery_points_do_not_hide_a_removed_directory(string? content)
    {
        string path = Path.Combine(Home, "recovery-point-offset-checkpoint");
        Logs.CheckpointHighWatermarks();
        Logs.Shutdown(brokerEpoch: 9);
        Disk.DeleteDirectory(Replica.Log.DirectoryPath);
        Disk.DeleteFile(path);
        if (content is not null)
        {
            using var file = Disk.Open(path, create: true);
            file.Write(System.Text.Encoding.UTF8.GetBytes(content), 0);
        }

        Logs = Open();

        Assert.Equal(-1, Logs.PreviousBrokerEpoch);
    }

    [Fact]
    public void Removed_directory_makes_the_stop_unclean() =>
        Assert.Equal(-1, EpochAfterRestart(() => Disk.DeleteDirectory(Replica.Log.DirectoryPath)));

    [Theory]
    [InlineData("")]
    [InlineData(".log")]
    [InlineData("8.log")]
    public void Removed_files_make_the_stop_unclean(string ending)
    {
        string directory = Replica.Log.DirectoryPath;

        Assert.Equal(-1, EpochAfterRestart(() =>
        {
            foreach (string name in Disk.Files(directory).Where(name => name.EndsWith(ending, StringComparison.Ordinal)))
            {
                Disk.DeleteFile(Path.Combine(directory, name));
            }
        }));
    }

    [Fact]
    public void Log_that_was_moved_by_hand_is_no_loss()
    {
        string target = Path.Combine(Logs.Directories[1].DirectoryPath, "t-0");

        Assert.Equal(9, EpochAfterRestart(() => Disk.MoveDirectory(Replica.Log.DirectoryPath, target)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Deleted_log_is_no_loss(bool isCreatedAgain)
    {
        Logs.CheckpointHighWatermarks();
        Logs.CheckpointRecoveryPoints();
        Logs.Delete(Id);
        if (isCreatedAgain)
        {
            Host(highWatermark: 0);
        }

        Assert.Equal(9, EpochAfterRestart(static () => { }));
    }

    [Fact]
    public void Replica_that_has_lost_records_leads_only_if_no_other_is_in_sync()
    {
        Replica.Repair.OnLoss();

        // A stalled disk makes the broker open the replica again.
        Replica = Host(highWatermark: 6);

        Replica.Repair.OnAssigned(State(leader: 2, Epoch, isr: [1, 2]));
        Assert.Equal((true, true), (Replica.Repair.MustNotLead, Replica.Repair.MustWithdraw));
        Replica.Repair.OnAssigned(State(leader: 2, Epoch, isr: [2]));
        Assert.Equal((false, false), (Replica.Repair.MustNotLead, Replica.Repair.MustWithdraw));
    }
}
