using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consuming.Fetching;

/// <summary>
/// The client's half of a fetch session with one broker (KIP-227): the first request names every partition, later ones only what has changed. Owned by the
/// consumer's loop; one request at a time.
/// </summary>
internal sealed class FetchSession
{
    private const int NoSession = 0;
    private const int InitialEpoch = 0;

    private Dictionary<TopicPartition, RequestedPartition> _known = [];
    private int _id = NoSession;
    private int _epoch = InitialEpoch;

    /// <summary>The next request, for exactly these partitions.</summary>
    public PlannedFetch Next(int node, IReadOnlyList<RequestedPartition> asked)
    {
        bool isFull = _epoch == InitialEpoch;
        var next = asked.ToDictionary(static partition => partition.Partition);
        List<RequestedPartition> named = [];
        List<RequestedPartition> forgotten = [];
        foreach (RequestedPartition partition in asked)
        {
            if (isFull || !_known.TryGetValue(partition.Partition, out RequestedPartition before) || !partition.IsSameRequest(before))
            {
                named.Add(partition);
            }
        }

        if (!isFull)
        {
            // A topic with the same name but another id is a different topic, so the broker has to forget the old one.
            forgotten.AddRange(_known.Values.Where(before => !next.TryGetValue(before.Partition, out RequestedPartition now) || now.TopicId != before.TopicId));
        }

        _known = next;
        return new(node, asked, named, forgotten, _id, _epoch);
    }

    /// <summary>
    /// Updates the session from a response. Returns false if the broker rejected the session: the next request then names every partition again.
    /// </summary>
    public bool OnResponse(FetchResponse response)
    {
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
    public void OnFailure() => _epoch = InitialEpoch;

    private void Restart()
    {
        _id = NoSession;
        _epoch = InitialEpoch;
    }
}
