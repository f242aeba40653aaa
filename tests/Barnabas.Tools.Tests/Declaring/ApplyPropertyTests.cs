using System.Security.Cryptography;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Declaring;

/// <summary>
/// Applies random folders, with interrupted runs and changes by hand in between. The cluster is read from the broker's
/// metadata, with none of the code of <c>apply</c>.
/// </summary>
[Slow]
public sealed class ApplyPropertyTests : PipelineTests
{
    private const int Rounds = 12;

    private static readonly string[] Names = ["a", "b", "c"];

    private string Folder => Home.Combine("teams");

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_success_gives_the_cluster_what_the_files_say_and_a_refusal_changes_nothing(int seed)
    {
        var random = new Random(seed);
        string[] others = [.. Read([])];
        int refusals = 0;
        for (int round = 0; round < Rounds; round++)
        {
            if (random.Next(2) == 0)
            {
                await InterruptRunAsync(random);
            }

            RandomTeam[] teams = RandomTeams(random);
            await ByHandAsync([.. teams.SelectMany(team => ChangesByHand(team, random))]);
            string[] before = ReadAll();
            ToolResult result = await ApplyAsync(teams, random.Next(2) == 0 ? "--yes" : Forced);
            if (result.ExitCode != 0)
            {
                refusals++;
                await ByHandAsync();
                Assert.EndsWith("Nothing was changed.\n", result.Error);
                Assert.Equal(before, ReadAll());
                teams = Array.ConvertAll(teams, Corrected);
                (await ApplyAsync(teams, Forced)).Succeeded();
            }

            Assert.Equal(teams.SelectMany(static team => team.Facts()).Concat(others).Order(), Read(teams).Order());
            Assert.Equal("Nothing to change.\n", (await ApplyAsync(teams, "--dry-run")).Succeeded().Out);
        }

        Assert.InRange(refusals, 1, Rounds - 1);
    }

    /// <summary>As in RFC 5802.</summary>
    private static bool HasPassword(UserScramCredentialRecord stored, HashAlgorithmName hash, int bits)
    {
        byte[] salted = Rfc2898DeriveBytes.Pbkdf2("first-secret"u8, stored.Salt.Span, stored.Iterations, hash, bits / 8);
        byte[] clientKey = CryptographicOperations.HmacData(hash, salted, "Client Key"u8);
        return stored.StoredKey.Span.SequenceEqual(CryptographicOperations.HashData(hash, clientKey));
    }

    private int PartitionsOf(string topic) => Image.Topics.Find(topic)?.Partitions.Length ?? 1;

    private RandomTeam[] RandomTeams(Random random) =>
        [.. Names.Where(_ => random.Next(4) > 0).Select(name => RandomTeam.Of(name, PartitionsOf($"{name}.events"), random))];

    /// <summary>What the author of a refused file does.</summary>
    private RandomTeam Corrected(RandomTeam team) =>
        team with { HasPassword = true, Partitions = team.Partitions is null ? null : PartitionsOf(team.Topic) };

    private async Task InterruptRunAsync(Random random)
    {
        WriteFolder(Array.ConvertAll(RandomTeams(random), static team => team with { HasPassword = true }));
        using var stop = new CancellationTokenSource(random.Next(100));
        string arguments = $"{Folder} {Forced} --bootstrap-server {Kafka.BootstrapServers} {LoginOf(TestUser.Admin)}";
        await OurTool.RunAsync("apply", OurTool.Words(arguments), stop: stop.Token);

        // The controller may still be busy with the interrupted run's last request. A later change queues up behind that one.
        await ByHandAsync();
    }

    private IEnumerable<string> ChangesByHand(RandomTeam team, Random random)
    {
        bool hasTopic = team.Partitions is not null && Image.Topics.Find(team.Topic) is not null;
        (bool IsPossible, string Command)[] changes =
        [
            (true, $"acls --add --allow-principal User:guest --operation Write --topic {team.Topic}"),
            (true, $"acls --remove --force --allow-principal User:{team.Name} --operation All --group {team.Name}. --resource-pattern-type prefixed"),
            (team.HasUser, $"configs --alter --user {team.Name} --add-config SCRAM-SHA-256=[password=by-hand]"),
            (team.HasQuota, $"configs --alter --user {team.Name} --add-config consumer_byte_rate=7,producer_byte_rate=7"),
            (hasTopic, $"configs --alter --topic {team.Topic} --add-config retention.bytes=1000000,segment.bytes=3000000"),
            (hasTopic, $"topics --alter --topic {team.Topic} --partitions {PartitionsOf(team.Topic) + 1}"),
            (hasTopic, $"topics delete {team.Topic} --yes"),
        ];
        return changes.Where(change => random.Next(6) == 0 && change.IsPossible).Select(static change => change.Command);
    }

    private void WriteFolder(RandomTeam[] teams)
    {
        Write("teams/shared.yaml", "topics: []");
        Array.ForEach(Names, name => File.Delete(Path.Combine(Folder, $"{name}.yaml")));
        foreach (RandomTeam team in teams)
        {
            Write($"teams/{team.Name}.yaml", string.Join('\n', team.Lines($"${{directory:{Home.Path}:password}}")));
        }
    }

    private Task<ToolResult> ApplyAsync(RandomTeam[] teams, string flags)
    {
        WriteFolder(teams);
        return Admin.TryAsync($"apply {Folder} {flags}");
    }

    /// <summary>Also the record of the files, the topics that no file declares, and the keys of all passwords.</summary>
    private string[] ReadAll() =>
    [
        .. Read([.. Names.Select(static name => new RandomTeam(name) { Partitions = 1 })]).Order(),
        .. Image.Configurations.Of(ConfigResource.ClusterDefault).Keys,
        .. Image.Scram.Credentials.Values.Select(static stored => Convert.ToHexString(stored.StoredKey.Span)).Order(),
    ];

    /// <summary>All ACLs, users, quotas and rules, and the teams' topics.</summary>
    private IEnumerable<string> Read(RandomTeam[] teams)
    {
        MetadataImage image = Image;
        foreach (var acl in image.Acls.Entries.Values)
        {
            yield return $"{(AclPermission)acl.PermissionType} {acl.Principal} {(AclOperation)acl.Operation} "
                + $"{(AclResourceType)acl.ResourceType} {(AclPatternType)acl.PatternType} {acl.ResourceName}";
        }

        foreach (UserScramCredentialRecord stored in image.Scram.Credentials.Values)
        {
            var (hash, bits) = stored.Mechanism == (sbyte)ScramMechanism.Sha256 ? (HashAlgorithmName.SHA256, 256) : (HashAlgorithmName.SHA512, 512);
            bool hasPassword = teams.Any(team => team.Name == stored.Name && team.HasPassword) && HasPassword(stored, hash, bits);
            yield return $"user {stored.Name} {bits} {stored.Iterations}{(hasPassword ? " with the password" : "")}";
        }

        foreach (var (entity, limits) in image.ClientQuotas.Entities)
        {
            foreach (var (key, value) in limits)
            {
                yield return $"quota {entity.Parts.Single().Value} {key}={value}";
            }
        }

        foreach (var (key, value) in image.Configurations.Of(ConfigResource.ClusterDefault).Where(static one => one.Key.Contains(".rule.")))
        {
            yield return $"cluster {key}={value}";
        }

        foreach (string topic in teams.Where(static team => team.Partitions is not null).Select(static team => team.Topic))
        {
            yield return $"topic {topic} {image.Topics.Find(topic)?.Partitions.Length}";
            foreach (var (key, value) in image.Configurations.OfTopic(topic))
            {
                yield return $"setting {topic} {key}={value}";
            }
        }
    }
}
