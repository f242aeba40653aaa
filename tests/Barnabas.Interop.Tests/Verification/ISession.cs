using Barnabas.Interop.Tests.Verification.Histories;

namespace Barnabas.Interop.Tests.Verification;

/// <summary>A producer and a read_committed consumer of one client library. Calls block, and throw the library's own exceptions.</summary>
internal interface ISession : IDisposable
{
    void InitTransactions();

    void Begin();

    /// <summary>Starts to send a record. The result is its offset, which is negative if the library does not know it.</summary>
    Task<long> SendAsync(int partition, long value);

    /// <summary>Adds what has arrived to the steps, and rebalances too.</summary>
    void Poll(List<Step> steps);

    /// <summary>Adds the offsets after some records to the transaction.</summary>
    void SendOffsets(IEnumerable<Step.Polled> last);

    void Commit();

    void Abort();
}
