namespace Barnabas.Metadata.Images;

/// <summary>
/// A listener registered by a broker or controller. <paramref name="SecurityProtocol"/>: 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL.
/// </summary>
internal sealed record Endpoint(string Name, string Host, ushort Port, short SecurityProtocol);
