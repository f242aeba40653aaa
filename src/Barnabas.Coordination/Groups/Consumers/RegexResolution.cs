using System.Collections.Immutable;
using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Groups.Consumers.Hashing;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Patterns;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups.Consumers;

/// <summary>
/// Finds the topics that match the regular expressions of consumer groups. It works outside the loop, on all of a group's expressions at once,
/// whenever there is a new expression or topic, and periodically (<c>group.consumer.regex.refresh.interval.ms</c>). Owned by the shard's loop.
/// </summary>
internal sealed partial class RegexResolution(GroupTable groups, IGroupConfiguration configuration, MetadataHash hash, ILogger logger)
{
    /// <summary>
    /// The shortest time between two runs, so that members that subscribe in quick succession, and topics that are created that way, are handled
    /// together.
    /// </summary>
    private const long ShortestIntervalMs = 10_000;

    private readonly HashSet<string> _running = new(StringComparer.Ordinal);
    private ITopicCatalog? _topics;
    private long _newTopicsOffset = -1;

    public void OnCatalog(CatalogChange change)
    {
        bool hasNewTopics = _topics is null || change.Changed.Any(name => _topics.Find(name) is null);
        if (hasNewTopics)
        {
            _newTopicsOffset = change.Catalog.Offset;
        }

        _topics = change.Catalog;
    }

    public void OnLoaded(ITopicCatalog topics) => (_topics, _newTopicsOffset) = (topics, topics.Offset);

    /// <summary>Checks a member's new expression. One that other members already use was checked when they subscribed.</summary>
    public static bool IsUsable(ConsumerGroup group, ConsumerMember old, ConsumerMember updated, out string error)
    {
        error = "";
        bool isNew = updated.HasRegex && old.SubscribedRegex != updated.SubscribedRegex && !group.Subscriptions.Regexes.ContainsKey(updated.SubscribedRegex!);
        return !isNew || TopicPattern.TryParse(updated.SubscribedRegex!, out _, out error);
    }

    /// <summary>
    /// Applies a member's expression, and starts to resolve the group's expressions if that is due, to the topics that this member may describe.
    /// </summary>
    public RegexChange Update(Decision decision, ClientOrigin origin, ConsumerGroup group, ConsumerMember old, ConsumerMember updated)
    {
        RegexChange change = Change(decision, group, old, updated, out bool isNew);
        if (!isNew && group.Subscriptions.Regexes.Count == 0)
        {
            return change;
        }

        IReadOnlyDictionary<string, int> regexes = group.Subscriptions.RegexesWith(old, updated);
        if (regexes.Count > 0 && IsDue(group, regexes.Count, isNew, decision.NowMs))
        {
            Resolve(decision, group.Id, [.. regexes.Keys], origin.MayDescribe);
        }

        return change;
    }

    private static RegexChange Change(Decision decision, ConsumerGroup group, ConsumerMember old, ConsumerMember updated, out bool isNew)
    {
        isNew = false;
        if (old.SubscribedRegex == updated.SubscribedRegex)
        {
            return RegexChange.None;
        }

        IReadOnlyDictionary<string, int> members = group.Subscriptions.Regexes;
        if (old.HasRegex && members.GetValueOrDefault(old.SubscribedRegex!) == 1)
        {
            decision.Append(ConsumerRecords.RegexTombstone(group.Id, old.SubscribedRegex!));
        }

        if (!updated.HasRegex)
        {
            return old.HasRegex ? RegexChange.Resolved : RegexChange.Pending;
        }

        isNew = !members.ContainsKey(updated.SubscribedRegex!);
        return !isNew && group.ResolvedRegexes.ContainsKey(updated.SubscribedRegex!) ? RegexChange.Resolved : RegexChange.Pending;
    }

    private bool IsDue(ConsumerGroup group, int regexes, bool isNew, long nowMs)
    {
        if (_running.Contains(group.Id))
        {
            return false;
        }

        (long resolvedMs, long version) = group.Subscriptions.LastResolution;

        // A timestamp from the future means that the wall clock was set back, which must not suspend the resolution.
        long ageMs = nowMs < resolvedMs ? long.MaxValue : nowMs - resolvedMs;
        return ageMs > ShortestIntervalMs
            && (isNew
                || regexes != group.ResolvedRegexes.Count
                || version < _newTopicsOffset
                || ageMs > configuration.Broker.RegexRefreshIntervalMs);
    }

    private void Resolve(Decision decision, string groupId, string[] regexes, Func<string, bool>? mayDescribe)
    {
        _running.Add(groupId);
        decision.OnFailed((_, _) => _running.Remove(groupId));
        ITopicCatalog topics = decision.Topics;
        long nowMs = decision.NowMs;
        decision.Compute(() => Resolve(groupId, regexes, topics, mayDescribe, nowMs), (next, resolved) => Take(next, groupId, topics, resolved), _ => _running.Remove(groupId));
    }

    private Dictionary<string, ResolvedRegularExpression> Resolve(string groupId, string[] regexes, ITopicCatalog topics, Func<string, bool>? mayDescribe, long nowMs)
    {
        Dictionary<string, ResolvedRegularExpression> resolved = new(StringComparer.Ordinal);
        foreach (string regex in regexes)
        {
            List<string>? matching = TopicPattern.TryParse(regex, out TopicPattern? pattern, out _) ? pattern.Filter(topics.Names, static name => name) : [];
            if (matching is null)
            {
                LogTooCostly(logger, groupId, regex);
            }

            ImmutableArray<string> names = [.. (matching ?? []).Where(name => mayDescribe?.Invoke(name) != false).Order(StringComparer.Ordinal)];
            resolved.Add(regex, new(names, topics.Offset, nowMs));
        }

        return resolved;
    }

    private void Take(Decision decision, string groupId, ITopicCatalog topics, Dictionary<string, ResolvedRegularExpression> resolved)
    {
        _running.Remove(groupId);
        if (groups.Find(groupId) is not ConsumerGroup group)
        {
            return;
        }

        logger.RegexesResolved(groupId, topics.Names.Count(), string.Join(", ", resolved.Keys));
        Dictionary<string, ResolvedRegularExpression> wanted = resolved.Where(entry => group.Subscriptions.Regexes.ContainsKey(entry.Key)).ToDictionary(StringComparer.Ordinal);
        bool isChanged = false;
        foreach ((string regex, ResolvedRegularExpression next) in wanted)
        {
            // The first result counts even if it is empty: the member has given up its old topics, and the epoch was deferred until now.
            isChanged |= !group.ResolvedRegexes.TryGetValue(regex, out ResolvedRegularExpression? last) || !last.Topics.AsSpan().SequenceEqual(next.Topics.AsSpan());
            decision.Append(ConsumerRecords.Regex(groupId, regex, next));
        }

        long metadataHash = hash.Of(group.Subscriptions.With(wanted).Topics, decision.Topics);
        if (isChanged || metadataHash != group.MetadataHash)
        {
            GroupEpochs.Bump(decision, group, metadataHash, logger, group.EmptySinceMs);
            group.MetadataRefreshed(decision.NowMs + GroupEpochs.RefreshIntervalMs, group.Epoch + 1);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Members of group {Group} get no topics for the pattern {Pattern}, because matching it takes too long. Simplify the pattern")]
    private static partial void LogTooCostly(ILogger logger, string group, string pattern);
}
