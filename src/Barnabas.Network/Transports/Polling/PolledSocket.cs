using System.Net.Sockets;

namespace Barnabas.Network.Transports.Polling;

#pragma warning disable RS0030 // These threads serve real sockets, which no simulation has.

/// <summary>Receives and sends on a non-blocking socket of a <see cref="Poller"/>. One receive and one send may be in progress at a time.</summary>
/// <param name="socket">Its owner closes it.</param>
/// <param name="leave">Removes the socket from its poller.</param>
internal sealed class PolledSocket(Socket socket, Action leave)
{
    private readonly Receiving _receiving = new(socket);
    private readonly Sending _sending = new(socket);

    /// <summary>The bytes that have left of a send that still waits. Any thread may read it.</summary>
    public int PartlySent => _sending.PartlySent;

    /// <summary>Returns the number of bytes received, or 0 if the peer has finished.</summary>
    public ValueTask<int> ReceiveAsync(Memory<byte> destination) => _receiving.RunAsync(destination);

    /// <summary>Sends all bytes, and returns their number.</summary>
    public ValueTask<int> SendAsync(ReadOnlyMemory<byte> bytes) => _sending.RunAsync(bytes);

    /// <summary>Continues the operations that wait, and their callers, on this thread.</summary>
    public void OnReady(SocketEvents events)
    {
        bool hasEnded = (events & (SocketEvents.Failed | SocketEvents.PeerFinished)) != 0;
        if (hasEnded || events.HasFlag(SocketEvents.Urgent))
        {
            _receiving.DistrustShortReads();
        }

        // The send comes first, because a request that is received may take long.
        if (hasEnded || events.HasFlag(SocketEvents.Writable))
        {
            _sending.OnReady();
        }

        if (hasEnded || events.HasFlag(SocketEvents.Readable))
        {
            _receiving.OnReady();
        }
    }

    /// <summary>Called when the socket has been closed. The operations that wait then fail, but not within this call, whose thread may hold locks.</summary>
    public void OnClosed()
    {
        leave();
        ThreadPool.UnsafeQueueUserWorkItem(static closed => closed.OnReady(SocketEvents.Failed), this, preferLocal: false);
    }

    private sealed class Receiving(Socket socket) : PolledOperation
    {
        private Memory<byte> _destination;
        private bool _wasShort;
        private volatile bool _distrustsShortReads;

        /// <summary>A short read has emptied the socket, unless it stopped at urgent data or before the end of the stream.</summary>
        protected override bool NeedsEvent => _wasShort && !_distrustsShortReads;

        public void DistrustShortReads() => _distrustsShortReads = true;

        public ValueTask<int> RunAsync(Memory<byte> destination)
        {
            _destination = destination;
            return RunAsync();
        }

        protected override SocketError Attempt(out int bytes)
        {
            bytes = socket.Receive(_destination.Span, SocketFlags.None, out SocketError error);
            _wasShort = bytes > 0 && bytes < _destination.Length;
            if (error != SocketError.WouldBlock)
            {
                _destination = default;
            }

            return error;
        }
    }

    private sealed class Sending(Socket socket) : PolledOperation
    {
        private ReadOnlyMemory<byte> _rest;
        private int _length;
        private volatile int _partlySent;

        public int PartlySent => _partlySent;

        public ValueTask<int> RunAsync(ReadOnlyMemory<byte> bytes)
        {
            _rest = bytes;
            _length = bytes.Length;
            return RunAsync();
        }

        protected override SocketError Attempt(out int bytes)
        {
            bytes = _length;
            while (!_rest.IsEmpty)
            {
                int sent = socket.Send(_rest.Span, SocketFlags.None, out SocketError error);
                if (error != SocketError.Success)
                {
                    _partlySent = _length - _rest.Length;
                    return error;
                }

                _rest = _rest[sent..];
            }

            _rest = default;
            _partlySent = 0;
            return SocketError.Success;
        }
    }
}
