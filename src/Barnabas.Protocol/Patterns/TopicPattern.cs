using System.Diagnostics.CodeAnalysis;

namespace Barnabas.Protocol.Patterns;

/// <summary>
/// A regular expression in RE2 syntax, as in <c>SubscribedTopicRegex</c>, that must match a whole topic name. Every pattern that parses can be matched, in time
/// linear in the name. .NET's linear-time engine cannot do that: it refuses a list of 80 ordinary names. Thread-safe.
/// </summary>
internal sealed class TopicPattern
{
    /// <summary>About a second. The longest list of names needs less, and its first steps are cached after a few names.</summary>
    private const long BaseWork = 50_000_000, WorkPerName = 10_000;

    private readonly PatternNode _root;
    private readonly Lock _gate = new();
    private PatternMatcher? _matcher;

    private TopicPattern(PatternNode root) => _root = root;

    /// <summary>The size of the compiled pattern, which bounds the work for each character of a name.</summary>
    public int Instructions => _root.Compile().Length;

    private PatternMatcher Matcher => _matcher ??= new(_root.Compile());

    public static bool TryParse(string text, [NotNullWhen(true)] out TopicPattern? pattern, out string error)
    {
        Re2Parser parser = new(text);
        pattern = parser.Parse() is { } root ? new(root) : null;
        error = parser.Error;
        return pattern is not null;
    }

    public bool Matches(string topic)
    {
        lock (_gate)
        {
            return Matcher.Matches(topic, long.MaxValue)!.Value;
        }
    }

    /// <summary>Returns the items whose name matches; null if that takes far more work than any real pattern needs.</summary>
    public List<T>? Filter<T>(IEnumerable<T> items, Func<T, string> nameOf)
    {
        lock (_gate)
        {
            List<T> matching = [];
            long maxWork = Matcher.Work + BaseWork;
            foreach (T item in items)
            {
                switch (Matcher.Matches(nameOf(item), maxWork += WorkPerName))
                {
                    case null:
                        return null;
                    case true:
                        matching.Add(item);
                        break;
                }
            }

            return matching;
        }
    }
}
