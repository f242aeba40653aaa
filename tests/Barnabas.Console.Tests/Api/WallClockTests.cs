using System.Net;
using Barnabas.Network.Serving;
using Barnabas.Testing.Time;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

/// <summary>Sessions and caches go by the time that has passed, not by the date.</summary>
public sealed class WallClockTests
{
    [Fact]
    public async Task A_step_neither_ends_nor_extends_a_session()
    {
        RunningTime time = new(TimeProvider.System);
        SteppedWallClock clock = new(time);
        await using var site = await Site.StartAsync(new() { SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [new("alice") { Password = "secret" }] }, time: clock);
        await site.CallAsync("POST session", new { user = "alice", password = "secret" });

        clock.Step(TimeSpan.FromDays(1));
        await site.CallAsync("GET topics");

        clock.Step(TimeSpan.FromDays(-2));
        time.Advance(TimeSpan.FromMinutes(32));
        await site.CallAsync("GET topics", null, HttpStatusCode.Unauthorized);
    }

    [Fact]
    public async Task A_step_back_does_not_freeze_the_lists()
    {
        RunningTime time = new(TimeProvider.System);
        SteppedWallClock clock = new(time);
        await using var site = await Site.StartAsync(time: clock);
        await site.CallAsync("GET topics");

        clock.Step(TimeSpan.FromDays(-1));
        await site.Cluster.CreateTopicAsync("orders");
        time.Advance(TimeSpan.FromSeconds(5));

        Assert.Contains("orders", (await site.CallAsync("GET topics")).ToJsonString());
    }
}
