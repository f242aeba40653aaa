using Barnabas.Protocol.Patterns;

namespace Barnabas.Metadata.Rules;

/// <summary>A pattern that the whole name must match. Thread-safe.</summary>
internal sealed record NameDemand(string Text, TopicPattern Pattern) : Demand(TopicShape.NameKey)
{
    /// <summary>The controller's loop visits each instruction at most once for each character of a new name.</summary>
    internal const int MaxInstructions = 600;

    /// <summary>Bounds the controller's work for one name.</summary>
    private const int MaxBeginnings = 8;

    public override string Allowed => $"match {Text}";

    /// <exception cref="FormatException">The text is no usable pattern.</exception>
    public static NameDemand Parse(string text)
    {
        if (!TopicPattern.TryParse(text, out TopicPattern? pattern, out string error))
        {
            throw new FormatException($"name is not a regular expression in RE2 syntax: {error}.");
        }

        return pattern.Instructions <= MaxInstructions
            ? new NameDemand(text, pattern)
            : throw new FormatException("The pattern for name is too large. Use + or * instead of long counted repetitions.");
    }

    public override bool IsMetBy(string? value) => value is not null && (Pattern.Matches(value) || OwnersOf(value).Any(owner => Pattern.Matches(owner)));

    /// <summary>A service cannot choose the names of its failure topics, so they are judged by the topic or group that they begin with.</summary>
    private static IEnumerable<string> OwnersOf(string name)
    {
        string[] words = name.Split('.');
        bool isOfService = words[^1] is "dead-letter" or "redrive" or ['r', 'e', 't', 'r', 'y', '-', >= '1' and <= '9', ..];
        return Enumerable.Range(1, isOfService ? Math.Clamp(words.Length - 2, 0, MaxBeginnings) : 0).Select(count => string.Join('.', words[..count]));
    }
}
