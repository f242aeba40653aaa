using Barnabas.Client;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Tools.Tests.Mirroring;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Policies;

[Slow]
public sealed class RulesAndMirrorTests(TwoClusters clusters) : MirrorTestBase(clusters)
{
    [Fact]
    public async Task A_protected_copy_follows_the_deletions_and_gets_the_retention_of_its_source()
    {
        await Old.CreateTopicAsync(Topic, 1, ("retention.ms", "-1"));
        await WriteAsync(Old, "a", "b", "c");
        await New.ChangeRulesAsync("set all protected=true retention.ms=1h..7d");
        await using RunningMirror run = Start($"run {Both}");
        await run.UntilAsync(RunningMirror.Complete);

        (await Old.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 2 })).EnsureSuccess();
        await Until.ReachedAsync("the copy starts at 2", async () => await OffsetAsync(New, First, OffsetSpec.Earliest) == 2);
        (await RunAsync($"finish {Both} --execute")).Succeeded();

        await AssertSameAsync();
        Assert.Equal("-1", await SettingAsync(New, Topic, "retention.ms"));
    }
}
