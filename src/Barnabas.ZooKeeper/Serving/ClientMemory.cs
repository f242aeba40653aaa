using Barnabas.Memory;

namespace Barnabas.ZooKeeper.Serving;

/// <summary>What one connection holds of the server's memory budget. Thread-safe.</summary>
internal sealed class ClientMemory(MemoryBudget budget, string owner) : IDisposable
{
    /// <summary>So much of each kind is not counted, so pings keep a session alive even if the budget is used up.</summary>
    private const int FreeBytes = 8 << 10;

    /// <summary>A message exists as a frame, as its parsed form or the buffer that built it, and in a queue.</summary>
    private const int Copies = 3;

    private readonly MemoryLease _arriving = budget.Open(owner, MemoryUse.ZooKeeper);
    private readonly MemoryLease _messages = budget.Open(owner, MemoryUse.ZooKeeper);
    private readonly MemoryLease _watches = budget.Open(owner, MemoryUse.Watches);

    /// <summary>Waits for room for a request before its body is read, or for a reply before it is built.</summary>
    /// <exception cref="MemoryLimitException">There was no room in time.</exception>
    public Task BeginRequestAsync(int length, CancellationToken cancellation) =>
        _arriving.GrowAsync(_messages.Bytes > 0 ? (long)Copies * length : Counted((long)Copies * length), cancellation);

    /// <summary>Counts the request among the messages. Releasing it first would give its room to another connection.</summary>
    public void EndRequest()
    {
        _messages.ForceGrow(_arriving.Bytes);
        _arriving.ForceResize(0);
    }

    /// <summary>Sets the bytes of the waiting requests and unsent replies. Returns why they do not fit, or null.</summary>
    public string? ResizeMessages(long bytes) => Resize(_messages, Counted(Copies * bytes));

    /// <summary>The same for a message that has had its turn, and is not refused if others have taken the last room since.</summary>
    public void ForceMessages(long bytes) => _messages.ForceResize(Counted(Copies * bytes));

    /// <summary>Sets the bytes of the watches. Returns why they do not fit, or null.</summary>
    public string? ResizeWatches(long bytes) => Resize(_watches, Counted(bytes));

    public void Dispose()
    {
        _arriving.Dispose();
        _messages.Dispose();
        _watches.Dispose();
    }

    private static long Counted(long bytes) => Math.Max(bytes - FreeBytes, 0);

    private string? Resize(MemoryLease lease, long total) =>
        total == lease.Bytes || lease.TryResize(total) ? null : budget.Refusal(owner, lease.Use, total - lease.Bytes);
}
