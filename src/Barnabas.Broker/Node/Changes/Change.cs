using Barnabas.Broker.Requests;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Changes;

/// <summary>One thing that a request asked for, and how that ended.</summary>
/// <param name="Outcome">The error in the response.</param>
/// <param name="Text">Follows both "Alice" and "Alice may have". Any text of a client in it is quoted.</param>
internal readonly record struct Change(ErrorCode Outcome, string Text)
{
    private const int MaxQuoted = 300;
    private const int PartitionsPerLine = 20;

    /// <summary>The permissions needed to see the change in <c>barnabas why</c>. Empty stands for Describe on the cluster.</summary>
    public (Right Right, string Name)[] Rights { get; private init; } = [];

    /// <summary>Keeps a client's text from passing for the rest of the line, or from pushing that out.</summary>
    public static string Quote(string? text)
    {
        string escaped = PrintableText.Line(PrintableText.Truncate(text ?? "", MaxQuoted + 1)
            .Replace("\\", "\\\\", StringComparison.Ordinal)
            .Replace("\"", "\\\"", StringComparison.Ordinal));
        return escaped.Length <= MaxQuoted ? $"\"{escaped}\"" : $"\"{PrintableText.Truncate(escaped, MaxQuoted)}...\"";
    }

    /// <summary>A timeout is none: the work goes on, and the client chooses how short the wait is.</summary>
    public static bool IsRefusal(ErrorCode outcome) => outcome is not (ErrorCode.None or ErrorCode.RequestTimedOut);

    /// <summary>The outcome of a part of a response that also has an error for the whole.</summary>
    public static ErrorCode Either(ErrorCode whole, ErrorCode part) => whole == ErrorCode.None ? part : whole;

    /// <summary>Lists the changes of a topic's partitions in few lines.</summary>
    public static IEnumerable<Change> OfPartitions(string action, string topic, IEnumerable<Change> partitions) =>
        from alike in partitions.GroupBy(static partition => partition.Outcome, static partition => partition.Text)
        where !IsRefusal(alike.Key)
        from some in alike.Chunk(PartitionsPerLine)
        select new Change(alike.Key, $"{action} topic {Quote(topic)}: partition {string.Join(", ", some)}")
            .Needs(Right.DescribeTopic, topic);

    /// <summary>Appends the value that an undo needs, if it is known.</summary>
    public static string Was(object? old) => old is null ? "" : FormattableString.Invariant($" (was {old})");

    public Change Needs(Right right, string name) => this with { Rights = [(right, name), .. Rights] };
}
