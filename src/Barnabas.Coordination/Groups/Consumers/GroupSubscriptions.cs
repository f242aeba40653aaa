using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Barnabas.Coordination.Assignors;

namespace Barnabas.Coordination.Groups.Consumers;

/// <summary>
/// Counts the subscriptions of a consumer group's members: topic names, regular expressions, and the topics that these match. It changes as the
/// group's records are replayed; copies show the result of a planned change. Owned by the shard's loop.
/// </summary>
internal sealed class GroupSubscriptions
{
    private readonly Dictionary<string, int> _byName;
    private readonly Dictionary<string, int> _byRegexTopic;
    private readonly Dictionary<string, int> _regexes;
    private readonly Dictionary<string, ResolvedRegularExpression> _resolved;
    private (long, long)? _lastResolution;

    public GroupSubscriptions()
        : this(new(StringComparer.Ordinal), new(StringComparer.Ordinal), new(StringComparer.Ordinal), new(StringComparer.Ordinal))
    {
    }

    private GroupSubscriptions(
        Dictionary<string, int> byName,
        Dictionary<string, int> byRegexTopic,
        Dictionary<string, int> regexes,
        Dictionary<string, ResolvedRegularExpression> resolved)
    {
        _byName = byName;
        _byRegexTopic = byRegexTopic;
        _regexes = regexes;
        _resolved = resolved;
    }

    /// <summary>The number of members that subscribe with each regular expression.</summary>
    public IReadOnlyDictionary<string, int> Regexes => _regexes;

    public IReadOnlyDictionary<string, ResolvedRegularExpression> Resolved => _resolved;

    public bool HasUnresolvedRegex => _regexes.Keys.Any(regex => !_resolved.ContainsKey(regex));

    /// <summary>The latest time and the oldest version of the resolved expressions; zeros if there are none.</summary>
    public (long TimestampMs, long Version) LastResolution => _lastResolution ??= _resolved.Count == 0
        ? (0, 0)
        : (_resolved.Values.Max(static resolved => resolved.TimestampMs), _resolved.Values.Min(static resolved => resolved.Version));

    /// <summary>Every subscribed topic, by name or by a resolved regular expression, without duplicates.</summary>
    public IEnumerable<string> Topics => _byName.Keys.Concat(_byRegexTopic.Keys.Where(topic => !_byName.ContainsKey(topic)));

    public bool Contains(string topic) => _byName.ContainsKey(topic) || _byRegexTopic.ContainsKey(topic);

    public SubscriptionType TypeOf(int members)
    {
        bool homogeneous = _regexes.Count == 0
            ? _byName.Values.All(count => count == members)
            : _regexes.Values.First() == members && _byName.Count == 0 && _byRegexTopic.Values.All(static count => count == 1);
        return homogeneous ? SubscriptionType.Homogeneous : SubscriptionType.Heterogeneous;
    }

    public void Add(ConsumerMember member)
    {
        foreach (string topic in member.SubscribedTopics)
        {
            CollectionsMarshal.GetValueRefOrAddDefault(_byName, topic, out _)++;
        }

        if (member.HasRegex)
        {
            CollectionsMarshal.GetValueRefOrAddDefault(_regexes, member.SubscribedRegex!, out _)++;
        }
    }

    public void Remove(ConsumerMember member)
    {
        foreach (string topic in member.SubscribedTopics)
        {
            Decrement(_byName, topic);
        }

        if (member.HasRegex)
        {
            Decrement(_regexes, member.SubscribedRegex!);
        }
    }

    public void PutResolved(string regex, ResolvedRegularExpression resolved)
    {
        RemoveResolved(regex);
        _resolved.Add(regex, resolved);
        foreach (string topic in resolved.Topics)
        {
            CollectionsMarshal.GetValueRefOrAddDefault(_byRegexTopic, topic, out _)++;
        }
    }

    public void RemoveResolved(string regex)
    {
        _lastResolution = null;
        if (_resolved.Remove(regex, out ResolvedRegularExpression? old))
        {
            foreach (string topic in old.Topics)
            {
                Decrement(_byRegexTopic, topic);
            }
        }
    }

    /// <summary>Returns <see cref="Regexes"/> after a member's change, without copying the topics.</summary>
    public IReadOnlyDictionary<string, int> RegexesWith(ConsumerMember old, ConsumerMember updated)
    {
        if (old.SubscribedRegex == updated.SubscribedRegex)
        {
            return _regexes;
        }

        Dictionary<string, int> next = new(_regexes, StringComparer.Ordinal);
        if (updated.HasRegex)
        {
            CollectionsMarshal.GetValueRefOrAddDefault(next, updated.SubscribedRegex!, out _)++;
        }

        if (old.HasRegex)
        {
            Decrement(next, old.SubscribedRegex!);
        }

        return next;
    }

    /// <summary>
    /// Returns the subscriptions with some members removed and another one added. Regular expressions that only removed members used are dropped.
    /// </summary>
    public GroupSubscriptions With(IEnumerable<ConsumerMember> removed, ConsumerMember? added)
    {
        GroupSubscriptions next = Copy();
        if (added is not null)
        {
            next.Add(added);
        }

        foreach (ConsumerMember member in removed)
        {
            next.Remove(member);
            if (member.HasRegex && !next._regexes.ContainsKey(member.SubscribedRegex!))
            {
                next.RemoveResolved(member.SubscribedRegex!);
            }
        }

        return next;
    }

    /// <summary>Returns the subscriptions after these regular expressions have been resolved.</summary>
    public GroupSubscriptions With(IReadOnlyDictionary<string, ResolvedRegularExpression> resolved)
    {
        GroupSubscriptions next = Copy();
        foreach ((string regex, ResolvedRegularExpression topics) in resolved)
        {
            next.PutResolved(regex, topics);
        }

        return next;
    }

    private GroupSubscriptions Copy() => new(
        new(_byName, StringComparer.Ordinal),
        new(_byRegexTopic, StringComparer.Ordinal),
        new(_regexes, StringComparer.Ordinal),
        new(_resolved, StringComparer.Ordinal));

    private static void Decrement(Dictionary<string, int> counts, string key)
    {
        ref int count = ref CollectionsMarshal.GetValueRefOrNullRef(counts, key);
        if (!Unsafe.IsNullRef(ref count) && --count == 0)
        {
            counts.Remove(key);
        }
    }
}
