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

        // The command's clock stays, so a running mirror is just young enough, and a stopped one is soon too old.
        New.Time.Advance(TimeSpan.FromSeconds(117));
        Assert.Equal(Topic, $"{(await person.SeesAsync("mirror-stale"))["topics"]![0]}");
        await using (Start($"run {Both}"))
        {
            await person.SeesNoProblemAsync();
            (await Old.Admin.DeleteTopicsAsync([Topic])).EnsureSuccess();
            await person.SeesAmongOthersAsync("mirror-incomplete", "delete the topic here");
        }

        (await New.Admin.DeleteTopicsAsync([Topic])).EnsureSuccess();
        await person.SeesNoProblemAsync();
    }
}
