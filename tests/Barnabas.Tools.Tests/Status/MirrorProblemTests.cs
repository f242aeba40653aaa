using Barnabas.Tools.Mirroring;
using Barnabas.Tools.Tests.Mirroring;

namespace Barnabas.Tools.Tests.Status;

[Slow]
public sealed class MirrorProblemTests(TwoClusters clusters) : MirrorTestBase(clusters)
{
    [Fact]
    public async Task A_mirror_that_has_stopped_or_cannot_follow_is_reported()
    {
        var person = new OnCall(New.BootstrapServers);
        await CreateAndCopyAsync("a", "b");
        await person.UntilAsync(0, static status => status["mirrorAgeMs"] is not null);

        New.Time.Advance(TimeSpan.FromSeconds(125));
        Assert.Equal(Topic, $"{(await person.SeesAsync("mirror-stale"))["topics"]![0]}");
        await using (Start($"run {Both}", new MirrorClock(New.Time)))
        {
            await person.SeesNoProblemAsync();
            (await Old.Admin.DeleteTopicsAsync([Topic])).EnsureSuccess();
            await person.SeesAmongOthersAsync("mirror-incomplete", "delete the topic here");
        }

        (await New.Admin.DeleteTopicsAsync([Topic])).EnsureSuccess();
        await person.SeesNoProblemAsync();
    }
}
