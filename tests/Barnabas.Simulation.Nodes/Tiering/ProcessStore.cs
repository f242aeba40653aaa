using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Simulation.Nodes.Tiering;

/// <summary>The shared store as one process sees it. A call goes on if the process is killed, but its result reaches only a living one.</summary>
internal sealed class ProcessStore(IObjectStore shared, Process process) : IObjectStore
{
    public string Location => shared.Location;

    public Task PutAsync(string key, ObjectContent content, CancellationToken cancellation) => ReturnAsync(shared.PutAsync(key, content, cancellation));

    public Task<bool> TryPutAsync(string key, ReadOnlyMemory<byte> content, string? expectedVersion, CancellationToken cancellation) =>
        ReturnAsync(shared.TryPutAsync(key, content, expectedVersion, cancellation));

    public Task<StoredObject?> GetAsync(string key, int maxBytes, CancellationToken cancellation) => ReturnAsync(shared.GetAsync(key, maxBytes, cancellation));

    public Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation) =>
        ReturnAsync(shared.ReadAsync(key, position, destination, cancellation));

    public Task<ObjectPage> ListAsync(string prefix, string? continuation, CancellationToken cancellation) =>
        ReturnAsync(shared.ListAsync(prefix, continuation, cancellation));

    public Task DeleteAsync(string key, CancellationToken cancellation) => ReturnAsync(shared.DeleteAsync(key, cancellation));

    public void Dispose()
    {
    }

    private async Task<T> ReturnAsync<T>(Task<T> call)
    {
        await ReturnAsync((Task)call);
        return await call;
    }

    private async Task ReturnAsync(Task call)
    {
        try
        {
            await call;
        }
        finally
        {
            await process.Yield();
        }
    }
}
