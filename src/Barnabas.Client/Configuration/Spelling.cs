using Barnabas.Network.Security;

namespace Barnabas.Client.Configuration;

/// <summary>
/// Compares names regardless of their spelling: <c>linger.ms</c>, <c>LingerMs</c> and <c>LINGER_MS</c> are the same, and so are <c>read_committed</c> and
/// <c>ReadCommitted</c>. Stateless.
/// </summary>
internal static class Spelling
{
    public static bool AreSame(string one, string other) => Plain(one) == Plain(other);

    /// <inheritdoc cref="UnknownKeys.Plain"/>
    public static string Plain(string name) => UnknownKeys.Plain(name);
}
