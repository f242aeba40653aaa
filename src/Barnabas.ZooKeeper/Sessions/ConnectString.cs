using System.Globalization;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Sessions;

/// <summary>The servers of an ensemble and an optional path, as in <c>a:2181,b:2181/kafka</c>. Immutable.</summary>
/// <param name="Servers">At least one.</param>
/// <param name="Chroot">The znode that the session sees as its root, or empty. It is not created.</param>
internal sealed record ConnectString(IReadOnlyList<(string Host, int Port)> Servers, string Chroot)
{
    private const int DefaultPort = 2181;

    /// <exception cref="FormatException">The message says what is wrong.</exception>
    public static ConnectString Parse(string text)
    {
        string[] parts = text.Trim().Split('/', 2);
        string chroot = parts is [_, { Length: > 0 } path] ? "/" + path : "";
        if (chroot.Length > 0 && ZnodePath.ErrorOf(chroot) is { } error)
        {
            throw new FormatException($"'{text}' has an invalid chroot: {error}.");
        }

        string[] servers = parts[0].Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return servers.Length > 0 ? new([.. servers.Select(ServerOf)], chroot) : throw new FormatException($"'{text}' names no server: write host:port[,host:port][/path].");
    }

    public string ToServer(string path) => Chroot.Length > 0 && path == ZnodePath.Root ? Chroot : Chroot + path;

    public string ToClient(string path) =>
        Chroot.Length == 0 ? path : path == Chroot ? ZnodePath.Root : path.StartsWith(Chroot + "/", StringComparison.Ordinal) ? path[Chroot.Length..] : path;

    public Operation ToServer(Operation operation) => Chroot.Length == 0
        ? operation
        : operation with { Path = operation.IsSequential ? Chroot + operation.Path : ToServer(operation.Path), Parts = [.. operation.Parts.Select(ToServer)] };

    public Reply ToClient(Reply reply) => Chroot.Length == 0
        ? reply
        : reply with { Path = ToClient(reply.Path), Children = [.. reply.Children.Select(ToClient)], Parts = [.. reply.Parts.Select(ToClient)] };

    public override string ToString() => string.Join(',', Servers.Select(server => $"{(server.Host.Contains(':') ? $"[{server.Host}]" : server.Host)}:{server.Port}")) + Chroot;

    private static (string Host, int Port) ServerOf(string text)
    {
        int colon = text.EndsWith(']') ? -1 : text.LastIndexOf(':');
        return colon < 0 ? (text.Trim('[', ']'), DefaultPort)
            : ushort.TryParse(text.AsSpan(colon + 1), CultureInfo.InvariantCulture, out ushort port) ? (colon == 0 ? "localhost" : text[..colon].Trim('[', ']'), port)
            : throw new FormatException($"'{text}' has an invalid port: write host:port.");
    }
}
