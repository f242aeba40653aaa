using System.Diagnostics.CodeAnalysis;

namespace Barnabas.Coordination.Groups.Consumers.Patterns;

/// <summary>
/// A regular expression in RE2 syntax, as in <c>SubscribedTopicRegex</c>, that must match a whole topic name. Every pattern that parses can be matched, in time
/// linear in the name. .NET's linear-time engine cannot do that: it refuses a list of 80 ordinary names. Thread-safe.
/// </summary>
internal sealed class TopicPattern
{
    private readonly PatternNode _root;
    private readonly Lock _gate = new();
    private PatternMatcher? _matcher;

    private TopicPattern(PatternNode root) => _root = root;

    public static bool TryParse(string text, [NotNullWhen(true)] out TopicPattern? pattern, out string fault)
    {
        Re2Parser parser = new(text);
        pattern = parser.Parse() is { } root ? new(root) : null;
        fault = parser.Fault;
        return pattern is not null;
    }

    public bool Matches(string topic)
    {
        lock (_gate)
        {
            return (_matcher ??= new(_root.Compile())).Matches(topic);
        }
    }
}
