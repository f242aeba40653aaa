using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Barnabas.Network.Brokers;
using Barnabas.Network.Frames;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Benchmarks.Scenarios.WholeRequests;

/// <summary>A request that is sent again and again on a connection of its own. That allocates nothing, so only the broker's bytes count.</summary>
internal sealed class PreparedRequest : IDisposable
{
    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, ReceiveTimeout = 60_000 };
    private readonly byte[] _response = new byte[4096];
    private readonly ApiKey _key;
    private readonly short _version;
    private readonly byte[] _frame;
    private int _responseLength;

    public PreparedRequest(string address, IRequest request, short version)
    {
        (_key, _version) = (request.ApiKey, version);
        using MessageWriter frame = RequestFrame.Encode(request, version, "budget");
        FrameSender.SetLength(frame);
        _frame = frame.WrittenSpan.ToArray();
        _socket.Connect(IPEndPoint.Parse(address.Replace("localhost", "127.0.0.1", StringComparison.Ordinal)));
    }

    /// <summary>Returns the bytes of the field that has this value, so that later requests can have another.</summary>
    public Memory<byte> Field(long value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, value);
        return _frame.AsMemory(_frame.AsSpan().IndexOf(bytes), bytes.Length);
    }

    public void Send() => _socket.Send(_frame);

    public void Receive()
    {
        Fill(sizeof(int));
        _responseLength = BinaryPrimitives.ReadInt32BigEndian(_response);
        Fill(_responseLength);
    }

    public void Call()
    {
        Send();
        Receive();
    }

    /// <summary>Decodes the last response. A scenario that only got errors would measure nothing.</summary>
    /// <exception cref="InvalidOperationException">The response has an error.</exception>
    public T Checked<T>()
        where T : IResponse, IErrorSource, new()
    {
        var reader = new MessageReader(_response.AsMemory(0, _responseLength));
        new ResponseHeader().Decode(ref reader, HeaderVersions.OfResponse(_key, _version));
        var response = new T();
        response.Decode(ref reader, _version);
        List<ErrorCode>? errors = null;
        response.CollectErrors(ref errors);
        return errors is null ? response : throw new InvalidOperationException($"{_key} has failed with {errors[0]}.");
    }

    public void Dispose() => _socket.Dispose();

    private void Fill(int length)
    {
        for (int filled = 0; filled < length;)
        {
            int received = _socket.Receive(_response.AsSpan(filled, length - filled));
            filled += received > 0 ? received : throw new IOException($"The broker has closed the connection of {_key}.");
        }
    }
}
