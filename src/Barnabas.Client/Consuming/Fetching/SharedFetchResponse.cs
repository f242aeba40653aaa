using Barnabas.Network.Brokers;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consuming.Fetching;

/// <summary>
/// A fetch response shared by the partitions that have records in it. It keeps its whole buffer, and counts against the <see cref="FetchBudget"/>, until the
/// last of them releases it. Guarded by the lock of the assignment.
/// </summary>
internal sealed class SharedFetchResponse
{
    /// <summary>About what a partition's entry takes besides its records, on the wire and decoded.</summary>
    public const int BytesPerPartition = 200;

    private readonly BrokerAnswer<FetchResponse> _answer;
    private readonly FetchBudget _budget;
    private readonly LinkedListNode<SharedFetchResponse> _held;
    private int _users = 1;

    public SharedFetchResponse(BrokerAnswer<FetchResponse> answer, int node, FetchBudget budget)
    {
        _answer = answer;
        _budget = budget;
        Node = node;
        foreach (var topic in answer.Response.Responses)
        {
            foreach (var partition in topic.Partitions)
            {
                Bytes += BytesPerPartition + (partition.Records.IsNull ? 0 : partition.Records.Length);
            }
        }

        _held = budget.Hold(this);
    }

    public FetchResponse Response => _answer.Response;

    /// <summary>Id of the broker that sent the response.</summary>
    public int Node { get; }

    public long Bytes { get; }

    /// <summary>The records of each partition, including those that have been released.</summary>
    public List<FetchedRecords> Parts { get; } = [];

    /// <summary>Since when the response has been in the way of a fetch, with only paused partitions left in it; null once any of them is read again.</summary>
    public long? BlockingSinceMs { get; set; }

    public void Share(FetchedRecords part)
    {
        Parts.Add(part);
        _users++;
    }

    public void Release()
    {
        if (--_users == 0)
        {
            _budget.Release(_held);
            _answer.Dispose();
        }
    }
}
