using Barnabas.Client.Clusters;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consuming.Fetching;

/// <summary>A fetch response shared by the partitions that have records in it. Its buffer is returned when the last of them releases it. Thread-safe.</summary>
internal sealed class SharedFetchResponse(BrokerAnswer<FetchResponse> answer)
{
    private int _users = 1;

    public FetchResponse Response => answer.Response;

    public short Version => answer.Version;

    public void Share() => Interlocked.Increment(ref _users);

    public void Release()
    {
        if (Interlocked.Decrement(ref _users) == 0)
        {
            answer.Dispose();
        }
    }
}
