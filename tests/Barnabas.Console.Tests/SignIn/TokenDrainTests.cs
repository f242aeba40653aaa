using System.Net;
using Barnabas.Client;
using Barnabas.Client.Administration.Topics;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Sessions;
using Barnabas.WebConsole.SignIn;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.WebConsole.Tests.SignIn;

public sealed class TokenDrainTests
{
    [Fact]
    [Slow]
    public async Task Signing_out_stops_a_drain_and_its_user_can_revert_it_later()
    {
        await using var bench = await SignInBench.StartAsync(
            brokers: 2, ("barnabas.balancer.throttle", "1024"), ("replication.quota.window.size.seconds", "100"));
        var site = bench.Site;
        (await site.Cluster.Admin.CreateTopicsAsync([new NewTopic("orders") { Assignments = [[2]] }])).EnsureSuccess();
        await site.Cluster.LeaderAsync(new TopicPartition("orders", 0));
        await bench.SignInAsync(await bench.AuthorizeAsync("admin"));
        for (int batch = 0; batch < 8; batch++)
        {
            await site.CallAsync("POST records?topic=orders", new { partition = 0, value = new byte[600_000] });
        }

        await site.CallAsync("POST cluster/drain?broker=2", new { });
        await site.UntilAsync("GET cluster", static cluster => cluster["moves"]!.AsArray() is [_]);

        await site.CallAsync("DELETE session");

        await bench.SignInAsync(await bench.AuthorizeAsync("admin"));
        await site.UntilAsync("GET cluster", static cluster => cluster["job"]?.ToJsonString().Contains("your session ended") == true);
        await site.CallAsync("DELETE cluster/balance");
        await site.UntilAsync("GET cluster", static cluster => cluster["job"] is null && cluster["moves"]!.AsArray() is []);
    }

    /// <summary>With a task in place of the drain, whose requests a leap of the clock would time out.</summary>
    [Fact]
    public async Task A_job_keeps_its_token_but_not_its_cookie_beyond_the_limits_for_unused_sessions()
    {
        await using var bench = await SignInBench.StartAsync();
        var broker = bench.Site.Cluster.Broker;
        var listener = ConsoleListener.ChooseForTokens(broker.Monitor.Configuration, broker.Image.Cluster, IPAddress.Loopback);
        await using var table = new SessionTable(hasTls: false, () => broker, bench.Time, NullLogger.Instance);
        var job = new TaskCompletionSource();
        var (draining, browser) = await SignInAsync();
        draining.Job = job.Task;

        List<Session> others = [];
        while (others.Count < 8)
        {
            others.Add((await SignInAsync()).Session);
        }

        Assert.Equal(others[0], Assert.Single(others, static other => other.HasEnded));
        bench.Time.Advance(TimeSpan.FromMinutes(31));
        await Wait.UntilAsync(() => Task.FromResult(others.TrueForAll(static other => other.HasEnded)));
        Assert.False(draining.HasEnded);
        Assert.Throws<Refusal>(() => table.Require(browser, listener));

        job.SetResult();
        await Wait.UntilAsync(() => Task.FromResult(draining.HasEnded));

        async Task<(Session Session, HttpContext Browser)> SignInAsync()
        {
            string token = bench.Provider.Signer.Issue("alice", claims =>
            {
                claims["iss"] = bench.Provider.Issuer;
                claims["exp"] = bench.Time.GetUtcNow().AddHours(2).ToUnixTimeSeconds();
            });
            var accepted = await AcceptedToken.CheckAsync(token, broker, listener.ListenerName, bench.Time);
            var callback = new DefaultHttpContext { Connection = { RemoteIpAddress = IPAddress.Loopback } };
            var grant = new TokenGrant(accepted, new ProviderTokens("", refresh: null), null!, null!, bench.Time, NullLogger.Instance);
            await table.SignInAsync(callback, listener, grant, isHttps: false);
            var next = new DefaultHttpContext { Request = { Headers = { Cookie = callback.Response.Headers.SetCookie.ToString().Split(';')[0] } } };
            return (table.Require(next, listener), next);
        }
    }
}
