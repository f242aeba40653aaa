using System.Buffers.Binary;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Network.Brokers;

/// <summary>
/// The first exchange on a connection: asks which API versions the broker supports. A broker that does not know our version of ApiVersions responds in version
/// 0, usually with the versions that it knows. Then the request is repeated in the highest of them, or else in version 0. Stateless.
/// </summary>
internal static class VersionNegotiation
{
    private const int CorrelationBytes = 4;

    /// <exception cref="IOException">The connection was lost.</exception>
    /// <exception cref="InvalidDataException">The response is not a valid ApiVersions response.</exception>
    public static async Task<SupportedVersions> RunAsync(KafkaConnection connection, string clientId, CancellationToken cancellation)
    {
        short version = ApiTable.Find(ApiKey.ApiVersions)!.HighestStableVersion;
        while (true)
        {
            var request = new ApiVersionsRequest { ClientSoftwareName = ClientSoftware.Name, ClientSoftwareVersion = ClientSoftware.Version };
            using ResponseFrame frame = await connection.SendAsync(RequestFrame.Encode(request, version, clientId), cancellation).ConfigureAwait(false);
            ReadOnlyMemory<byte> body = frame.Bytes[CorrelationBytes..];
            var error = body.Length >= sizeof(short) ? (ErrorCode)BinaryPrimitives.ReadInt16BigEndian(body.Span) : throw Unexpected("is too short");
            if (error == ErrorCode.None)
            {
                return new(ApiVersionsResponse.Decode(body, version));
            }

            if (error != ErrorCode.UnsupportedVersion || version == 0)
            {
                throw Unexpected($"is {error.KafkaName}");
            }

            var known = ApiVersionsResponse.Decode(body, 0).ApiKeys.Find(static api => api.ApiKey == (short)ApiKey.ApiVersions);
            version = known is { MaxVersion: >= 0 } ? Math.Min(known.MaxVersion, (short)(version - 1)) : (short)0;
        }
    }

    private static InvalidDataException Unexpected(string what) => new($"The broker's response to ApiVersions {what}.");
}
