using Barnabas.Client.Consuming.Positions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consuming.Fetching;

/// <summary>
/// The client's half of a fetch session with one broker (KIP-227): the first request names every partition, later ones only what has changed. Owned by the
/// consumer's loop; one request at a time.
/// </summary>
internal sealed class FetchSession(int node, Assignment assignment)
{
    private const int NoSession = 0;
    private const int InitialEpoch = 0;

    private readonly Dictionary<TopicPartition, RequestedPartition> _known = [];
    private int _withoutTopicId;
    private int _id = NoSession;
    private int _epoch = InitialEpoch;

    public int Node => node;

    public SessionMembers Members { get; } = new();

    /// <summary>All partitions that the last request covers.</summary>
    public IReadOnlyDictionary<TopicPartition, RequestedPartition> Asked => _known;

    /// <summary>The next request, for the <see cref="Members"/>.</summary>
    /// <param name="changed">The members that are new, or whose request may be different from the last one.</param>
    /// <param name="maxBytes">The limit of the response.</param>
    public PlannedFetch Next(IEnumerable<RequestedPartition> changed, int maxBytes)
    {
        List<RequestedPartition> named = [];
        List<RequestedPartition> forgotten = [];
        foreach (TopicPartition left in Members.Left)
        {
            if (Remove(left) is { } before)
            {
                forgotten.Add(before);
            }
        }

        Members.Left.Clear();
        foreach (RequestedPartition partition in changed)
        {
            RequestedPartition? before = Remove(partition.Partition);
            _known.Add(partition.Partition, partition);
            _withoutTopicId += partition.TopicId == Guid.Empty ? 1 : 0;
            if (before is null || !partition.IsSameRequest(before.Value))
            {
                named.Add(partition);
            }

            // A topic with the same name but another id is a different topic, so the broker has to forget the old one.
            if (before is { } old && old.TopicId != partition.TopicId)
            {
                forgotten.Add(old);
            }
        }

        if (_epoch == InitialEpoch)
        {
            named.Clear();
            named.AddRange(_known.Values);
            forgotten.Clear();
        }

        named.Sort((one, other) => assignment.Get(one.Partition).Turn.CompareTo(assignment.Get(other.Partition).Turn));
        Members.IsInFlight = true;
        return new(node, maxBytes, named, forgotten, _withoutTopicId == 0, _id, _epoch);
    }

    /// <summary>
    /// Updates the session from a response. Returns false if the broker rejected the session: the next request then names every partition again.
    /// </summary>
    public bool OnResponse(FetchResponse response)
    {
        Members.IsInFlight = false;
        if (response.ErrorCode != ErrorCode.None)
        {
            Restart();
            return false;
        }

        if (response.SessionId == NoSession)
        {
            // The broker did not open a session, so the next request is a full one too.
            Restart();
        }
        else if (_epoch == InitialEpoch)
        {
            _id = response.SessionId;
            _epoch = 1;
        }
        else
        {
            _epoch = _epoch == int.MaxValue ? 1 : _epoch + 1;
        }

        return true;
    }

    /// <summary>The request was lost, so it is unknown what the broker's session contains: the next request names every partition.</summary>
    public void OnFailure()
    {
        Members.IsInFlight = false;
        _epoch = InitialEpoch;
    }

    private RequestedPartition? Remove(TopicPartition partition)
    {
        if (!_known.Remove(partition, out RequestedPartition before))
        {
            return null;
        }

        _withoutTopicId -= before.TopicId == Guid.Empty ? 1 : 0;
        return before;
    }

    private void Restart()
    {
        _id = NoSession;
        _epoch = InitialEpoch;
    }
}
