using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;

namespace Barnabas.Differential.Tests.Scenarios;

/// <summary>Setting, describing and deleting SCRAM credentials.</summary>
internal static class ScramScenarios
{
    public static Scenario[] All { get; } =
    [
        new("SCRAM credentials are set, replaced and deleted", ApiKey.AlterUserScramCredentials, async (peer, version) =>
        {
            AlterUserScramCredentialsRequest[] changes =
            [
                new() { Upsertions = [Of("alice"), Of("bob", 2, 16_384)] },
                new() { Upsertions = [Of("alice", 2), Of("bob", 2, 5000)] },
                new() { Deletions = [new() { Name = "alice", Mechanism = 1 }], Upsertions = [Of("alice", 2, 6000)] },
                new() { Deletions = [new() { Name = "alice", Mechanism = 1 }, new() { Name = "bob", Mechanism = 2 }] },
            ];
            foreach (var change in changes)
            {
                await peer.AskAsync(change, version);
                await peer.SettleAsync();
                foreach (string[]? users in (string[]?[])[null, [], ["bob"], ["alice", "alice", ""]])
                {
                    await peer.AskAsync(
                        new DescribeUserScramCredentialsRequest { Users = users?.Select(name => new DescribeUserScramCredentialsRequest.UserName { Name = name }).ToList() },
                        version,
                        reduce: static described => described.Results.ForEach(static user => user.CredentialInfos.Sort(static (one, other) => one.Mechanism - other.Mechanism)));
                }
            }
        }),
        Scenario.Of("SCRAM credentials with mistakes", ApiKey.AlterUserScramCredentials, _ => new AlterUserScramCredentialsRequest
        {
            Deletions = [new() { Name = "unknown", Mechanism = 1 }, new() { Name = "none", Mechanism = 0 }],
            Upsertions = [Of(""), Of("few", iterations: 4095), Of("many", iterations: 16_385), Of("third", 3), Of("twice"), Of("twice"), Of("both", 1), Of("both", 2)],
        }),
    ];

    public static AlterUserScramCredentialsRequest.ScramCredentialUpsertion Of(string user, sbyte mechanism = 1, int iterations = 4096) =>
        new() { Name = user, Mechanism = mechanism, Iterations = iterations, Salt = "salt"u8.ToArray(), SaltedPassword = new byte[32 * mechanism] };
}
