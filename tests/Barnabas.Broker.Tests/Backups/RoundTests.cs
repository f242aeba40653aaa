using System.Collections.Immutable;
using Barnabas.Broker.Backups;
using Barnabas.Broker.Tests.Tiering;
using Barnabas.Client.Administration.Topics;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Copying;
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
            var reports = new RoundReports([1, 2], image) { IsConfirmed = isConfirmed };
            reports.Add(1, RoundStep.Prepare, new RoundReply { Led = [led] });
            reports.Add(2, step, ofSecond);
            reports.Add(1, RoundStep.Save, new RoundReply { Outcomes = [new LogOutcome(new SavedLog(topic, 0, new LogCopy(1, 0, 0, 1)))] });
            return PointOf(reports, image).Flaw;
        }
    }

    [Fact]
    public async Task A_point_is_flawed_if_a_copy_may_have_been_completed_after_the_marks()
    {
        await using var site = await TieredSite.StartAsync();
        MetadataImage absent = site.Broker.Image;
        await using var admin = site.NewAdmin();
        var copy = new NewTopic("orders") { Configs = ImmutableDictionary<string, string>.Empty.Add(MirrorSetting.Key, "copying:backup/id") };
        (await admin.CreateTopicsAsync([copy])).EnsureSuccess();
        MetadataImage filling = await ImageWithAsync("copying:backup/id");
        Assert.Null(await site.AlterAsync("orders", $"{MirrorSetting.Key}={MirrorSetting.Ended}"));
        MetadataImage complete = await ImageWithAsync(MirrorSetting.Ended);

        Assert.Null(FlawOf(absent, filling));
        Assert.Null(FlawOf(filling, filling));
        Assert.Null(FlawOf(complete, complete));
        Assert.StartsWith("orders may be behind", FlawOf(filling, complete));
        Assert.StartsWith("orders may be behind", FlawOf(absent, complete));

        async Task<MetadataImage> ImageWithAsync(string mark)
        {
            await UntilAsync(() => site.Broker.Image.Configurations.OfTopic("orders").GetValueOrDefault(MirrorSetting.Key) == mark);
            return site.Broker.Image;
        }

        static string? FlawOf(MetadataImage atStart, MetadataImage atEnd)
        {
            Guid topic = atEnd.Topics.Find("orders")!.Id;
            var reports = new RoundReports([1], atStart) { IsConfirmed = true };
            reports.Add(1, RoundStep.Save, new RoundReply { Outcomes = [new LogOutcome(new SavedLog(topic, 0, new LogCopy(1, 0, 0, 0)))] });
            string? flaw = PointOf(reports, atEnd).Flaw;
            Assert.Equal(flaw, reports.Shortfalls.GetValueOrDefault(topic));
            return flaw;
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

    private static RestorePoint PointOf(RoundReports reports, MetadataImage image)
    {
        var setup = new RoundSetup(Guid.Empty, Guid.Empty, Round: 1, TakenAtMs: 0, Excluded: []);
        return reports.ToPoint(setup, new Dictionary<(Guid, int), SavedLog>(), image.Topics, BackupContents.OfCluster(image, "id", 0));
    }
}
