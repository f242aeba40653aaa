namespace Barnabas.Storage.Tiering.Stores;

/// <summary>The bytes of an object to upload. A store may read any range more than once.</summary>
internal abstract class ObjectContent
{
    public abstract long Length { get; }

    public static ObjectContent Of(ReadOnlyMemory<byte> bytes) => new InMemory(bytes);

    /// <summary>Fills all of <paramref name="destination"/>, without waiting on the calling thread.</summary>
    public abstract ValueTask ReadAsync(long position, Memory<byte> destination, CancellationToken cancellation);

    /// <summary>Called by a store while it sends bytes that it has read earlier.</summary>
    public virtual void OnProgress()
    {
    }

    /// <summary>Stops the upload's deadline during a wait that has its own bound, such as that for other uploads.</summary>
    public virtual Task WithoutDeadlineAsync(Func<Task> wait) => wait();

    private sealed class InMemory(ReadOnlyMemory<byte> bytes) : ObjectContent
    {
        public override long Length => bytes.Length;

        public override ValueTask ReadAsync(long position, Memory<byte> destination, CancellationToken cancellation)
        {
            bytes.Slice((int)position, destination.Length).CopyTo(destination);
            return ValueTask.CompletedTask;
        }
    }
}
