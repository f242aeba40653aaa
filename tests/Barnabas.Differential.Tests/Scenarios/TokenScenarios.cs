using System.Security.Cryptography;
using System.Text;
using Barnabas.Differential.Tests.Access;
using Barnabas.Differential.Tests.Wire;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Differential.Tests.Scenarios;

/// <summary>The life of delegation tokens.</summary>
internal static class TokenScenarios
{
    public const string Secret = "token-secret";

    private const long HourMs = 3_600_000;

    public static Scenario[] WithoutLogin { get; } =
    [
        Scenario.Of("CreateDelegationToken without a log-in", ApiKey.CreateDelegationToken, _ => new CreateDelegationTokenRequest()),
        Scenario.Of("RenewDelegationToken without a log-in", ApiKey.RenewDelegationToken, _ => new RenewDelegationTokenRequest()),
        Scenario.Of("ExpireDelegationToken without a log-in", ApiKey.ExpireDelegationToken, _ => new ExpireDelegationTokenRequest()),
        Scenario.Of("DescribeDelegationToken without a log-in", ApiKey.DescribeDelegationToken, _ => new DescribeDelegationTokenRequest()),
    ];

    public static Scenario[] All { get; } =
    [
        Scenario.Of("CreateDelegationToken for a group to renew", ApiKey.CreateDelegationToken, _ =>
            new CreateDelegationTokenRequest { Renewers = [new() { PrincipalType = "Group", PrincipalName = "admins" }] }),
        Scenario.Of("DescribeDelegationToken of nobody", ApiKey.DescribeDelegationToken, _ => new DescribeDelegationTokenRequest { Owners = [] }),
        new Scenario("CreateDelegationToken with each lifetime", ApiKey.CreateDelegationToken, async (peer, version) =>
        {
            foreach (long lifetime in (long[])[-1, 0, HourMs, 48 * HourMs, long.MaxValue])
            {
                var token = (await peer.AskAsync(new CreateDelegationTokenRequest { MaxLifetimeMs = lifetime }, version))!;
                peer.Transcript.Add("periods", $"{token.ExpiryTimestampMs - token.IssueTimestampMs}, {token.MaxTimestampMs - token.IssueTimestampMs}");
                Assert.Equal(HMACSHA512.HashData(Encoding.UTF8.GetBytes(Secret), Encoding.UTF8.GetBytes(token.TokenId)), token.Hmac.ToArray());
                await DiscardAsync(peer, token);
            }
        }).From(2),
        new Scenario("A token is renewed, shortened and removed", ApiKey.RenewDelegationToken, async (peer, version) =>
        {
            var creation = new CreateDelegationTokenRequest { OwnerPrincipalType = "User", OwnerPrincipalName = "other" };
            var onlyRequested = await peer.PrepareAsync(creation, 3);
            (creation.OwnerPrincipalName, creation.Renewers) = (peer.Name(), [new() { PrincipalType = "User", PrincipalName = Account.Super.Name }]);
            var token = await peer.PrepareAsync(creation, 3);
            await peer.SettleAsync();
            await peer.AskAsync(new RenewDelegationTokenRequest { Hmac = onlyRequested.Hmac }, version);
            foreach (long period in (long[])[HourMs, 1000 * HourMs, -1])
            {
                await DescribeAsync((await peer.AskAsync(new RenewDelegationTokenRequest { Hmac = token.Hmac, RenewPeriodMs = period }, version))!.ExpiryTimestampMs);
                await DescribeAsync((await peer.AskAsync(new ExpireDelegationTokenRequest { Hmac = token.Hmac, ExpiryTimePeriodMs = period }, version))!.ExpiryTimestampMs);
            }

            await peer.AskAsync(new RenewDelegationTokenRequest { Hmac = token.Hmac }, version);

            async Task DescribeAsync(long expiryMs)
            {
                peer.Transcript.Add("hours", $"{(expiryMs - token.IssueTimestampMs) / HourMs}");
                await peer.SettleAsync();
                await peer.AskAsync(new DescribeDelegationTokenRequest { Owners = [new() { PrincipalType = "User", PrincipalName = peer.Name() }] }, 3);
            }
        }).OnlyIn(2),
        new("An expired token is not prolonged", ApiKey.RenewDelegationToken, async (peer, version) =>
        {
            var token = await peer.PrepareAsync(new CreateDelegationTokenRequest { MaxLifetimeMs = 1 }, 3);
            await peer.SettleAsync();
            await Poll.UntilAsync("the token has expired", TimeSpan.FromMinutes(1), () => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() > token.MaxTimestampMs);
            await peer.AskAsync(new RenewDelegationTokenRequest { Hmac = token.Hmac }, version);
            await peer.AskAsync(new ExpireDelegationTokenRequest { Hmac = token.Hmac, ExpiryTimePeriodMs = HourMs }, version);
            await DiscardAsync(peer, token);
        }),
    ];

    /// <summary>At each change of a token, Apache Kafka derives the SCRAM keys of all of them again, so none must be left behind.</summary>
    public static Task DiscardAsync(Peer owner, CreateDelegationTokenResponse token) => Poll.UntilAsync("the token is removed", TimeSpan.FromMinutes(1), async () =>
        (await owner.PrepareAsync(new ExpireDelegationTokenRequest { Hmac = token.Hmac, ExpiryTimePeriodMs = -1 }, 2)).ErrorCode == ErrorCode.None);
}
