namespace Barnabas.Tools.Tests.Declaring;

/// <summary>A team's file with random content, and the facts that a cluster must then have. Immutable.</summary>
internal sealed record RandomTeam(string Name)
{
    /// <summary>Each key with a text for the file, and the value that it means.</summary>
    private static readonly (string Key, string Text, string Value)[] AllSettings =
    [
        ("retention.ms", "1h", "3600000"), ("cleanup.policy", "'compact,delete'", "compact,delete"),
        ("min.cleanable.dirty.ratio", "0.25", "0.25"), ("segment.bytes", "2MiB", "2097152"),
    ];

    public string Topic => $"{Name}.events";

    /// <summary>Null if the file has no topic.</summary>
    public int? Partitions { get; init; }

    public bool HasUser { get; init; }

    public bool HasPassword { get; init; }

    public bool HasQuota => ByteRate > 0;

    private int[] HashBits { get; init; } = [];

    private int Iterations { get; init; }

    private int ByteRate { get; init; }

    private int MaxPartitions { get; init; }

    private string[] Reads { get; init; } = [];

    private string? DeniedGroup { get; init; }

    private (string Key, string Text, string Value)[] Settings { get; init; } = [];

    /// <param name="name">The team's name.</param>
    /// <param name="partitions">The number of partitions that its topic has now.</param>
    /// <param name="random">Decides the rest.</param>
    public static RandomTeam Of(string name, int partitions, Random random) => new(name)
    {
        Partitions = random.Next(5) == 0 ? null : partitions + (random.Next(4) / 3),
        HasUser = random.Next(4) > 0,
        HasPassword = random.Next(3) > 0,
        HashBits = random.GetItems<int[]>([[256], [512], [512], [256, 512]], 1)[0],
        Iterations = random.GetItems([4096, 4096, 5000], 1)[0],
        ByteRate = 1000 * random.Next(3),
        MaxPartitions = 100 * random.Next(3),
        Reads = [.. "abc".Select(static other => $"{other}.public").Where(_ => random.Next(3) == 0)],
        DeniedGroup = random.GetItems([null, "g1", "g2"], 1)[0],
        Settings = [.. AllSettings.Where(_ => random.Next(2) == 0)],
    };

    public IEnumerable<string> Lines(string passwordReference)
    {
        string quota = HasQuota ? $", quota: {{ producer_byte_rate: {ByteRate} }}" : "";
        yield return $"teams: {{ {Name}: {{ users: [{Name}], reads: [{string.Join(", ", Reads)}]{quota} }} }}";
        if (HasUser)
        {
            string mechanisms = string.Join(", ", HashBits.Select(static bits => $"SCRAM-SHA-{bits}"));
            string password = HasPassword ? $", password: '{passwordReference}'" : "";
            yield return $"users: {{ {Name}: {{ mechanisms: [{mechanisms}], iterations: {Iterations}{password} }} }}";
        }

        if (Partitions is not null)
        {
            string config = string.Join(", ", Settings.Select(static one => $"{one.Key}: {one.Text}"));
            yield return $"topics: [{{ name: {Topic}, partitions: {Partitions}, config: {{ {config} }} }}]";
        }

        if (MaxPartitions > 0)
        {
            yield return $"topicRules: {{ {Name}: prefix={Name}. partitions=..{MaxPartitions} }}";
        }

        if (DeniedGroup is not null)
        {
            yield return $"acls: [{{ user: {Name}, group: {DeniedGroup}, operations: [Read], deny: true }}]";
        }
    }

    /// <summary>In the words of <see cref="ApplyPropertyTests"/>.</summary>
    public IEnumerable<string> Facts()
    {
        List<string> facts = [.. ((string[])["Topic", "Group", "TransactionalId"]).Select(type => $"Allow User:{Name} All {type} Prefixed {Name}.")];
        facts.AddRange(Reads.Select(topic => $"Allow User:{Name} Read Topic Literal {topic}"));
        facts.AddRange(Reads.Select(topic => $"Allow User:{Name} DescribeConfigs Topic Literal {topic}"));
        if (DeniedGroup is not null)
        {
            facts.Add($"Deny User:{Name} Read Group Literal {DeniedGroup}");
        }

        if (HasUser)
        {
            facts.AddRange(HashBits.Select(bits => $"user {Name} {bits} {Iterations}{(HasPassword ? " with the password" : "")}"));
        }

        if (Partitions is not null)
        {
            facts.Add($"topic {Topic} {Partitions}");
            facts.AddRange(Settings.Select(one => $"setting {Topic} {one.Key}={one.Value}"));
        }

        if (HasQuota)
        {
            facts.Add($"quota {Name} producer_byte_rate={ByteRate}");
        }

        if (MaxPartitions > 0)
        {
            facts.Add($"cluster barnabas.topic.rule.{Name}=prefix={Name}. partitions=..{MaxPartitions}");
        }

        return facts;
    }
}
