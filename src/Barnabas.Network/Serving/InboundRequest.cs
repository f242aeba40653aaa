using Barnabas.Memory;
using Barnabas.Network.Frames;
using Barnabas.Protocol.Wire;

namespace Barnabas.Network.Serving;

/// <summary>
/// A received request, and the means to respond to it. Complete it exactly once, from any thread, with <see cref="Complete"/>,
/// <see cref="CompleteWithoutResponse"/> or <see cref="CloseConnection"/>. Responses are sent in the order of the requests, whatever the order of completion.
/// The processor may read and overwrite the request's bytes until it completes or releases the request.
/// </summary>
internal sealed class InboundRequest
{
    private readonly ServerConnection _owner;
    private readonly int _length;
    private byte[]? _buffer;
    private int _completed;
    private bool _hasLeftQueue;

    internal InboundRequest(ServerConnection owner, byte[] buffer, int length, RequestMemory memory)
    {
        Memory = memory;
        _owner = owner;
        _buffer = buffer;
        _length = length;
    }

    public ConnectionContext Connection => _owner.Context;

    /// <summary>The frame without its length field: request header and body.</summary>
    public Memory<byte> Frame => (_buffer ?? throw new ObjectDisposedException(nameof(InboundRequest), "The request has been released.")).AsMemory(0, _length);

    /// <summary>Guarded by the response queue.</summary>
    internal InboundRequest? Next { get; set; }

    /// <summary>Guarded by the response queue.</summary>
    internal RequestOutcome Outcome { get; set; }

    internal RequestMemory Memory { get; }

    internal MessageWriter? Response { get; private set; }

    /// <summary>The bytes that the response holds until it is sent.</summary>
    internal long ResponseMemory { get; private set; }

    /// <summary>The part of <see cref="ResponseMemory"/> that sources of records hold: copies of remote records.</summary>
    internal long SourceMemory { get; private set; }

    internal string? CloseReason { get; private set; }

    /// <summary>The work that must complete before the connection's next request is processed; null if there is none.</summary>
    internal Task? Ahead { get; private set; }

    /// <summary>
    /// Delays the next request of this connection until <paramref name="work"/> has completed. For work that is slow, and therefore runs on another thread, but
    /// must not be overtaken by later requests. Call it within <see cref="IRequestProcessor.Process"/>, once for each piece of work.
    /// </summary>
    public void HoldNextUntil(Task work) => Ahead = Ahead is { } earlier ? Task.WhenAll(earlier, work) : work;

    /// <summary>
    /// Returns the request's buffer before the request is completed, and stops counting the request towards queued.max.requests. Call it for every request that
    /// waits for something (a long poll, replication); otherwise waiting requests keep new ones from starting. Calling it twice is harmless.
    /// </summary>
    public void Release()
    {
        if (ReleaseBuffer())
        {
            Memory.Return(_length);
        }
    }

    /// <summary>
    /// Stops counting the request towards queued.max.requests and queued.max.request.bytes, but keeps its buffer and its share of the memory
    /// budget. For a request that needs its bytes after a wait for other requests. Call it within <see cref="IRequestProcessor.Process"/>, once.
    /// </summary>
    internal void LeaveQueue()
    {
        _hasLeftQueue = true;
        _owner.ReturnQueueShare(_length);
    }

    /// <summary>
    /// Responds to the request. The writer holds four bytes, which are overwritten with the frame length, then the response header and the body. The connection
    /// takes ownership of the writer and of the file ranges in it, whether or not the response can be sent.
    /// </summary>
    public void Complete(MessageWriter response)
    {
        CompleteOnce();
        Response = response;
        try
        {
            FrameSender.SetLength(response);
        }
        catch
        {
            DisposeResponse();
            CloseReason = "response too large";
            _owner.Responses.Completed(this, RequestOutcome.Close);
            throw;
        }

        long bytes = _owner.Responses.MemoryOf(response);
        if (!Memory.TryKeepResponse(bytes))
        {
            CloseReason = Memory.Budget.Refusal(Memory.Owner, MemoryUse.Responses, bytes);
            DisposeResponse();
            _owner.Responses.Completed(this, RequestOutcome.Close);
            return;
        }

        for (int i = 0; i < response.Splices.Count; i++)
        {
            SourceMemory += response.Splices[i].Source.MemoryBytes;
        }

        ResponseMemory = bytes + SourceMemory;
        _owner.Responses.Completed(this, RequestOutcome.Response);
    }

    /// <summary>Completes a request to which the client expects no response (Produce with acks=0).</summary>
    public void CompleteWithoutResponse()
    {
        CompleteOnce();
        Memory.Dispose();
        _owner.Responses.Completed(this, RequestOutcome.NoResponse);
    }

    /// <summary>Closes the connection once the earlier responses are sent, and logs <paramref name="reason"/>.</summary>
    public void CloseConnection(string reason)
    {
        CompleteOnce();
        Memory.Dispose();
        CloseReason = reason;
        _owner.Responses.Completed(this, RequestOutcome.Close);
    }

    /// <summary>Responds like <see cref="Complete"/>, then closes the connection and logs <paramref name="reason"/>.</summary>
    internal void CompleteAndClose(MessageWriter response, string reason)
    {
        CloseReason = reason;
        Complete(response);
    }

    /// <summary>Disposes the response, whether or not it was sent.</summary>
    internal void DisposeResponse()
    {
        if (Response is not { } response)
        {
            return;
        }

        for (int i = 0; i < response.Splices.Count; i++)
        {
            (response.Splices[i].Source as IDisposable)?.Dispose();
        }

        response.Dispose();
        Response = null;
        Memory.Dispose();
    }

    private void CompleteOnce()
    {
        if (Interlocked.Exchange(ref _completed, 1) != 0)
        {
            throw new InvalidOperationException("The request has already been completed.");
        }

        ReleaseBuffer();
    }

    private bool ReleaseBuffer()
    {
        byte[]? buffer = Interlocked.Exchange(ref _buffer, null);
        if (buffer is null)
        {
            return false;
        }

        _owner.ReturnBuffer(buffer);
        if (!_hasLeftQueue)
        {
            _owner.ReturnQueueShare(_length);
        }

        return true;
    }
}
