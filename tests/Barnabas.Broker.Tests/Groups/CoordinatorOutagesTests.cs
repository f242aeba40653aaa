using Barnabas.Broker.Discovery;
using Barnabas.Metadata.Images;
using Barnabas.Testing.Time;

namespace Barnabas.Broker.Tests.Groups;

public sealed class CoordinatorOutagesTests
{
    [Fact]
    public void Outage_that_lasts_is_logged_once_for_each_leader_epoch()
    {
        var (time, log) = (new ManualTime(), new LogLines());
        CoordinatorOutages outages = new(time, log);
        PartitionRegistration partition = new() { Replicas = [2, 3], Directories = [], Isr = [], Leader = -1, LeaderEpoch = 1, PartitionEpoch = 1 };

        Ask(times: 2);
        Assert.Empty(log.Texts);
        Ask(times: 10);
        Assert.Matches(@"__consumer_offsets-7 has no leader.*\(2,3\)", Assert.Single(log.Texts));

        partition = partition with { Leader = 2, LeaderEpoch = 2 };
        Ask(times: 10);
        Assert.Matches("broker 2.*listener OUTSIDE", Assert.Single(log.Texts.Skip(1)));

        void Ask(int times)
        {
            for (int i = 0; i < times; i++, time.Advance(TimeSpan.FromSeconds(1)))
            {
                outages.OnNotFound("__consumer_offsets", 7, partition, "OUTSIDE");
            }
        }
    }
}
