namespace Barnabas.Client.Consuming;

/// <summary>The source of a consumer's random ids.</summary>
internal static class RandomIds
{
    /// <summary>From the operating system. RandomNumberGenerator would need OpenSSL on Linux, and abort the process if it is missing.</summary>
#pragma warning disable RS0030
    public static Guid Next() => Guid.NewGuid();
#pragma warning restore RS0030
}
