using System.Globalization;
using System.Text;
using Barnabas.Metadata.Images;

namespace Barnabas.Metadata.Balancing;

/// <summary>
/// Something that a balancer has begun, and that any other can finish. An entry is the <em>name</em> of a cluster-wide
/// setting: Apache Kafka hides the values of settings that it does not know, but lists their names, and two writers
/// cannot overwrite each other's entries. Later releases must read these names. Immutable.
/// </summary>
internal abstract record JournalEntry
{
    public const string Prefix = ConfigurationsDelta.JournalPrefix;

    public string Key => Prefix + Fields;

    protected abstract string Fields { get; }

    /// <summary>Returns null for any other setting, and for an entry that this release does not understand.</summary>
    public static JournalEntry? Parse(string key)
    {
        if (!key.StartsWith(Prefix, StringComparison.Ordinal))
        {
            return null;
        }

        try
        {
            JournalEntry? entry = key[Prefix.Length..].Split('.') switch
            {
                ["request"] => new RequestEntry(),
                ["command", var id] => new CommandEntry(Number(id)),
                ["throttle", var rate] when Number(rate) > 0 => new ThrottleEntry(Number(rate)),
                ["rate", var broker, .. var name, var rate] when Throttles.Rates.Contains(string.Join('.', name)) =>
                    new RateEntry(broker, string.Join('.', name), Number(rate)),
                ["move", .. var topic, var index, var from, var to, var leaders, var followers, var broker, var path, var goal] =>
                    new MoveEntry(
                        new PartitionName(string.Join('.', topic), (int)Number(index)), Ids(from), Ids(to), Enum.Parse<Goal>(goal))
                    {
                        Leaders = Ids(leaders),
                        Followers = Ids(followers),
                        Disk = broker.Length == 0 ? null : ((int)Number(broker), Encoding.UTF8.GetString(Convert.FromHexString(path))),
                    },
                _ => null,
            };
            return entry?.Key == key ? entry : null;
        }
        catch (Exception failure) when (failure is FormatException or OverflowException or ArgumentException)
        {
            return null;
        }
    }

    private static long Number(string text) => long.Parse(text, NumberStyles.None, CultureInfo.InvariantCulture);

    private static int[] Ids(string text) =>
        Array.ConvertAll(text.Split('-', StringSplitOptions.RemoveEmptyEntries), static id => (int)Number(id));
}

/// <summary>Asks the brokers' loop to balance once, whatever its mode.</summary>
internal sealed record RequestEntry : JournalEntry
{
    protected override string Fields => "request";
}

/// <summary>A command is at work. It stops if its entry disappears.</summary>
internal sealed record CommandEntry(long Id) : JournalEntry
{
    protected override string Fields => $"command.{Id}";
}

/// <summary>The rate that an operator has chosen for the work in progress.</summary>
internal sealed record ThrottleEntry(long BytesPerSecond) : JournalEntry
{
    protected override string Fields => $"throttle.{BytesPerSecond}";
}

/// <summary>A rate that the balancer has set for one broker or, if <c>Broker</c> is empty, for all.</summary>
internal sealed record RateEntry(string Broker, string Setting, long Value) : JournalEntry
{
    protected override string Fields => $"rate.{Broker}.{Setting}.{Value}";
}

/// <summary>One step of a <see cref="PlannedMove"/>.</summary>
internal sealed record MoveEntry(PartitionName Partition, int[] From, int[] To, Goal Goal) : JournalEntry
{
    /// <summary>The brokers that this move has added to the topic's throttled leaders.</summary>
    public int[] Leaders { get; init; } = [];

    /// <summary>The brokers that this move has added to the topic's throttled followers.</summary>
    public int[] Followers { get; init; } = [];

    /// <summary>The target of a move between the directories of one broker.</summary>
    public (int Broker, string Path)? Disk { get; init; }

    /// <summary>The brokers that make a copy.</summary>
    public int[] Receivers => Disk is { } disk ? [disk.Broker] : [.. To.Except(From)];

    /// <summary>Whether it follows <see cref="Goals.Growth"/>. That has no goal of its own, which earlier releases could not read.</summary>
    public bool IsGrowth => Goal == Goal.Heal && To.Length > From.Length;

    public string Reason => IsGrowth ? "to grow with the cluster" : BalanceText.Reason(Goal);

    public string Route => Disk is { } disk
        ? $"to {disk.Path} of broker {disk.Broker}"
        : $"from {string.Join(',', From)} to {string.Join(',', To)}";

    protected override string Fields =>
        $"move.{Partition.Topic}.{Partition.Index}.{string.Join('-', From)}.{string.Join('-', To)}"
        + $".{string.Join('-', Leaders)}.{string.Join('-', Followers)}"
        + $".{Disk?.Broker}.{Convert.ToHexString(Encoding.UTF8.GetBytes(Disk?.Path ?? ""))}.{Goal}";

    public bool IsRunningIn(PartitionSnapshot partition) => Disk is { } disk
        ? partition.LogOn(disk.Broker, isFuture: true)?.Disk.Path == disk.Path
        : partition.Target?.SequenceEqual(To) == true;

    public bool IsDoneIn(PartitionSnapshot partition) => Disk is { } disk
        ? partition.LogOn(disk.Broker)?.Disk.Path == disk.Path
        : partition.Target is null && partition.Replicas.SequenceEqual(To);

    public long CopiedIn(PartitionSnapshot partition) =>
        Receivers.Sum(broker => partition.LogOn(broker, isFuture: Disk is not null)?.Bytes ?? 0);
}
