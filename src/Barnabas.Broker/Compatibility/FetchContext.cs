namespace Barnabas.Broker.Fetching;

public sealed partial class FetchContext
{
    /// <summary>All partitions of the request, or of its session.</summary>
    public IReadOnlyList<FetchedPartition> Partitions
    {
        get
        {
            if (_session is null)
            {
                return _request.Partitions;
            }

            lock (_session.Gate)
            {
                return [.. _session.Partitions];
            }
        }
    }
}
