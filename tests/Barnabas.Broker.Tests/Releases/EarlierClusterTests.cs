using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Security;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Tests.Releases;

/// <summary>
/// Data opens, whole: today's nodes find every record, transaction, offset, user, ACL, quota and setting that a cluster of an earlier release left, in KRaft mode
/// and on our ZooKeeper server. Some facts of an archive are the output of tools, so they are put into that form here.
/// </summary>
[Slow]
public sealed class EarlierClusterTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    public static TheoryData<string> Archives() => [.. Directory.GetFiles(EarlierCluster.Folder, "*.tar.gz").Select(static path => Path.GetFileName(path)).Order()];

    [Theory]
    [MemberData(nameof(Archives))]
    public async Task Cluster_of_an_earlier_release_opens_whole(string archive)
    {
        await using var cluster = new EarlierCluster(archive);
        await cluster.StartAsync();
        await AwaitRemovalOfStoredMinimumAsync(cluster);
        await CheckAsync(cluster);

        // Whatever this start wrote, the next one reads.
        await cluster.StopAsync();
        await cluster.StartAsync();
        await CheckAsync(cluster);
    }

    /// <summary>The one setting that must not stay is the minimum of 1 that releases up to 0.9.0 have stored by themselves.</summary>
    private static Task AwaitRemovalOfStoredMinimumAsync(EarlierCluster cluster)
    {
        cluster.Facts["settings of brokers"]!.AsArray()
            .RemoveAll(static line => $"{line}".StartsWith("min.insync.replicas=1 ", StringComparison.Ordinal));
        return Wait.UntilAsync(() => Task.FromResult(!cluster.Nodes.Any(static node => StoredMinimum.IsDoubtful(node.Image))));
    }

    private static async Task CheckAsync(EarlierCluster cluster)
    {
        await using AdminClient admin = cluster.CreateAdmin();
        foreach (var (name, expected) in cluster.Facts)
        {
            Assert.Equal($"{name}: {expected!.ToJsonString()}", $"{name}: {JsonSerializer.Serialize(await ObserveAsync(cluster, admin, name))}");
        }
    }

    private static async Task<object> ObserveAsync(EarlierCluster cluster, AdminClient admin, string fact)
    {
        ConsumerOptions anonymous = cluster.Connect(new ConsumerOptions { IsolationLevel = IsolationLevel.ReadUncommitted });
        ConsumerOptions committed = anonymous with { IsolationLevel = IsolationLevel.ReadCommitted };
        ConsumerOptions reader = anonymous with
        {
            BootstrapServers = cluster.UserAddress,
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            Sasl = SaslOptions.ScramSha512("reader", "reader-secret"),
        };
        switch (fact.Split(' '))
        {
            case [var partition, var level and ("read_committed" or "read_uncommitted")]:
                string[] parts = partition.Split('-');
                var records = await ReadAsync(level == "read_committed" ? committed : anonymous, new(parts[0], int.Parse(parts[1], CultureInfo.InvariantCulture)));
                string all = string.Concat(records.Select(static record => $"{record.Offset}|{record.Key ?? "-"}|{record.Value}|{record.Timestamp}"));
                return new long[] { records.Count, Crc32.Compute(Encoding.UTF8.GetBytes(all)) };
            case ["open"]:
                // The records behind the open transaction become readable when its coordinator has aborted it.
                string?[] values = [];
                await Wait.UntilAsync(async () => (values = [.. (await ReadAsync(committed, new("open", 0))).Select(static record => record.Value)]).Length > 0);
                return values;
            case ["offsets", "of", var group]:
                return (await admin.ListConsumerGroupOffsetsAsync(group)).Select(static offset => offset.Value.Value?.Offset).ToArray();
            case ["reader", "reads", var topic]:
                return (await ReadAsync(reader, new(topic, 0))).Count;
            case ["reader", "is", "refused", var topic]:
                Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await Assert.ThrowsAnyAsync<KafkaException>(() => ReadAsync(reader, new(topic, 0)))).Code);

                // The client that described the archive kept retrying instead of reporting the refusal.
                return "no answer";
            case ["acls"]:
                return Sorted((await admin.DescribeAclsAsync(new())).GroupBy(ResourceLine, EntryLine).SelectMany(static resource => resource.Prepend(resource.Key)));
            case ["settings", "of", "users"]:
                var quotas = Assert.Single(await admin.DescribeClientQuotasAsync(new() { User = "reader" })).Value;
                var credentials = (await admin.DescribeUserScramCredentialsAsync(["reader"]))["reader"].Value;
                return Sorted(
                [
                    .. quotas.Select(static quota => $"Quota configs for user-principal 'reader' are {quota.Key}={quota.Value.ToString("0.0#######E0", CultureInfo.InvariantCulture)}"),
                    .. credentials.Select(static scram => $"SCRAM credential configs for user-principal 'reader' are SCRAM-SHA-{$"{scram.Mechanism}"[^3..]}=iterations={scram.Iterations}"),
                ]);
            case ["settings", "of", "brokers"]:
                return await SettingsAsync(admin, new(ConfigResourceType.Broker, ""), ConfigSource.DynamicDefaultBroker, "Default configs for brokers in the cluster are:");
            case ["settings", "of", "topics"]:
                return await SettingsAsync(admin, ConfigResource.Topic("payments"), ConfigSource.DynamicTopic, "Dynamic configs for topic payments are:");
            default:
                throw new NotSupportedException($"The archive has the fact '{fact}', which this test cannot check yet.");
        }
    }

    private static async Task<List<ConsumerRecord<string?, string?>>> ReadAsync(ConsumerOptions options, TopicPartition partition)
    {
        using var bound = new CancellationTokenSource(Bound);
        await using KafkaConsumer<string?, string?> consumer = new(options);
        consumer.Assign([partition]);
        consumer.SeekToBeginning([partition]);
        long end = (await consumer.EndOffsetsAsync([partition]))[partition];
        List<ConsumerRecord<string?, string?>> records = [];
        while (await consumer.PositionAsync(partition, bound.Token) < end)
        {
            // A poll that only skips markers and aborted records returns nothing, so it must not wait long.
            records.AddRange(await consumer.PollAsync(TimeSpan.FromMilliseconds(50), bound.Token));
        }

        return records;
    }

    private static async Task<string[]> SettingsAsync(AdminClient admin, ConfigResource resource, ConfigSource source, string title)
    {
        var entries = (await admin.DescribeConfigsAsync([resource], new() { IncludeSynonyms = true }))[resource].Value.Entries.Values;
        return Sorted(entries.Where(entry => entry.Source == source).Select(Line).Append(title));

        static string Line(ConfigEntry entry) => $"{entry.Name}={entry.Value} sensitive={(entry.IsSensitive ? "true" : "false")} "
            + $"synonyms={{{string.Join(", ", entry.Synonyms.Select(static synonym => $"{Upper(synonym.Source)}_CONFIG:{synonym.Name}={synonym.Value}"))}}}";
    }

    private static string ResourceLine(AclBinding acl) =>
        $"Current ACLs for resource `ResourcePattern(resourceType={Upper(acl.ResourceType)}, name={acl.ResourceName}, patternType={Upper(acl.PatternType)})`:";

    private static string EntryLine(AclBinding acl) => $"(principal={acl.Principal}, host={acl.Host}, operation={Upper(acl.Operation)}, permissionType={Upper(acl.Permission)})";

    private static string Upper(Enum value) => Regex.Replace(value.ToString(), "(?<=.)[A-Z]", "_$0").ToUpperInvariant();

    private static string[] Sorted(IEnumerable<string> lines) => [.. lines.Order(StringComparer.Ordinal)];
}
