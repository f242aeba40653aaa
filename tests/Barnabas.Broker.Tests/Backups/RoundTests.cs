using Barnabas.Broker.Backups;
using Barnabas.Broker.Tests.Tiering;
using Barnabas.Metadata.Images;
using static Barnabas.Broker.Tests.Embedding.QuorumSite;

namespace Barnabas.Broker.Tests.Backups;

/// <summary>What a round claims about its point.</summary>
public sealed class RoundTests
{
    [Fact]
    public async Task Without_a_controller_a_point_is_consistent_only_if_no_broker_may_lead_in_a_later_epoch()
    {
        await using var site = await TieredSite.StartAsync();
        await site.CreateTopicAsync("orders");
        await site.ProduceAsync("orders", 1);
        MetadataImage image = site.Broker.Image;
        Guid topic = image.Topics.Find("orders")!.Id;
        var led = new LedLog(topic, 0, image.Topics.Partition(topic, 0)!.LeaderEpoch);

        Assert.Null(FlawOf(RoundStep.Prepare, new RoundReply()));
        Assert.Null(FlawOf(RoundStep.Prepare, new RoundReply { Error = "It is down." }, isConfirmed: true));
        Assert.NotNull(FlawOf(RoundStep.Prepare, new RoundReply { Error = "It is cut off." }));
        Assert.NotNull(FlawOf(RoundStep.Prepare, new RoundReply { Led = [led with { LeaderEpoch = led.LeaderEpoch + 1 }] }));
        Assert.NotNull(FlawOf(RoundStep.ReleaseCommits, new RoundReply { HasNewRoles = true }));

        string? FlawOf(RoundStep step, RoundReply ofSecond, bool isConfirmed = false)
        {
            var reports = new RoundReports([1, 2]) { IsConfirmed = isConfirmed };
            reports.Add(1, RoundStep.Prepare, new RoundReply { Led = [led] });
            reports.Add(2, step, ofSecond);
            reports.Add(1, RoundStep.Save, new RoundReply { Outcomes = [new LogOutcome(new SavedLog(topic, 0, new LogCopy(1, 0, 0, 1)))] });
            var setup = new RoundSetup(Guid.Empty, Guid.Empty, Round: 1, TakenAtMs: 0, Excluded: []);
            return reports.ToPoint(setup, new Dictionary<(Guid, int), SavedLog>(), image.Topics, BackupContents.OfCluster(image, "id", 0)).Flaw;
        }
    }

    [Fact]
    public async Task Age_grows_although_the_clock_is_set_back()
    {
        const string Age = "barnabas.backup.age.seconds";
        await using var site = await SavingSite.StartAsync();
        var clock = new SteppedWallClock(TimeProvider.System);
        await site.StopBrokerAsync(1);
        await site.StartBrokerAsync(1, adjust: options => options with { Time = clock });
        await UntilAsync(() => site.Metric(Age) == 0);

        site.FailRounds();
        clock.Step(TimeSpan.FromHours(-1));

        await UntilAsync(() => site.Metric(Age) > 0);
    }
}
