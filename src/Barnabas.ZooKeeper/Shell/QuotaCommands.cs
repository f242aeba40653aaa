using System.Text;
using Barnabas.ZooKeeper.Tree;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Shell;

/// <summary>
/// The commands for quotas. The quota of a path is a pair of znodes at the same path below <c>/zookeeper/quota</c>: the limits, and the usage, which Apache
/// ZooKeeper counts and our server does not. Stateless.
/// </summary>
internal static class QuotaCommands
{
    private const string Limits = "/zookeeper_limits";
    private const string Usage = "/zookeeper_stats";

    private static readonly (string Flag, string Name)[] Kinds = [("n", "count"), ("b", "bytes"), ("B", "byteHardLimit"), ("N", "countHardLimit")];

    public static IReadOnlyList<ShellCommand> All { get; } =
    [
        new("delquota", "[-n|-b|-N|-B] path", "n b N B", 1, DeleteAsync),
        new("listquota", "path", "", 1, ListAsync),
        new("setquota", "-n|-b|-N|-B val path", "n: b: N: B:", 1, SetAsync),
    ];

    private static string QuotaPathOf(ShellCall call) => ZnodeTree.QuotaPath + call.Path;

    /// <summary>A quota's znode and its ancestors below <c>/zookeeper/quota</c>, the deepest first.</summary>
    private static IEnumerable<string> WithAncestors(string path) => path.Length > ZnodeTree.QuotaPath.Length ? WithAncestors(ZnodePath.Parent(path)).Prepend(path) : [];

    private static Task<Reply> ReadAsync(ShellCall call, string znode) => call.SendAsync(Operation.GetData(QuotaPathOf(call) + znode), KeeperError.NoNode);

    /// <summary>Returns the limits with new values for the call's flags. The stray equals sign is for ZooKeeper's old parser.</summary>
    private static byte[] Change(ShellCall call, byte[]? limits, Func<string, long?> valueOf)
    {
        ILookup<string, string?> before = ShellText.Of(limits).Split(',', ';').Select(pair => pair.Split('=')).ToLookup(pair => pair[0], pair => pair.ElementAtOrDefault(1));
        string[] after = [.. Kinds.Select(kind => $"{kind.Name}={(call.Has(kind.Flag) ? $"{valueOf(kind.Flag)}" : before[kind.Name].FirstOrDefault() ?? "-1")}")];
        return Encoding.UTF8.GetBytes($"{after[0]},{after[1]}=;{after[2]};{after[3]}");
    }

    private static async Task ListAsync(ShellCall call)
    {
        call.Error.WriteLine($"absolute path is {QuotaPathOf(call)}{Limits}");
        if (await Task.WhenAll(ReadAsync(call, Limits), ReadAsync(call, Usage)).ConfigureAwait(false) is [{ IsOk: true } limits, { IsOk: true } usage])
        {
            call.Print(limits, $"Output quota for {call.Path} {ShellText.Of(limits.Data)}", $"Output stat for {call.Path} {ShellText.Of(usage.Data)}");
        }
        else
        {
            call.Error.WriteLine($"quota for {call.Path} does not exist.");
        }
    }

    private static async Task SetAsync(ShellCall call)
    {
        string home = QuotaPathOf(call);
        if (!Kinds.Any(kind => call.Number(kind.Flag) >= 0) || call.Path.StartsWith(ZnodeTree.QuotaPath, StringComparison.Ordinal))
        {
            throw new ShellException(call.Command.Usage);
        }

        await call.SendAsync(Operation.Exists(call.Path)).ConfigureAwait(false);
        await ZnodeCommands.WalkAsync(call, ZnodeTree.QuotaPath, watch: false, path => RefuseNesting(call, path)).ConfigureAwait(false);
        Reply before = await ReadAsync(call, Limits).ConfigureAwait(false);
        byte[] limits = Change(call, before.Data, flag => call.Number(flag));
        Operation[] writes = before.IsOk
            ? [Operation.SetData(home + Limits, limits)]
            : [.. WithAncestors(home).Reverse().Select(path => Operation.Create(path)), Operation.Create(home + Limits, limits), Operation.Create(home + Usage, [.. "count=0,bytes=0"u8])];
        foreach (Operation write in writes)
        {
            await call.SendAsync(write, KeeperError.NodeExists).ConfigureAwait(false);
        }
    }

    private static void RefuseNesting(ShellCall call, string znode)
    {
        (string own, string other) = (QuotaPathOf(call), ZnodePath.Parent(znode));
        if (znode == other + Limits && own != other && (WithAncestors(own).Contains(other) || WithAncestors(other).Contains(own)))
        {
            throw new ShellException($"{call.Path} has a {(other.Length < own.Length ? "parent" : "child")} {other[ZnodeTree.QuotaPath.Length..]} which has a quota");
        }
    }

    private static async Task DeleteAsync(ShellCall call)
    {
        string home = QuotaPathOf(call);
        Reply before = await ReadAsync(call, Limits).ConfigureAwait(false);
        if (!before.IsOk)
        {
            call.Out.WriteLine($"Quota does not exist for {call.Path}");
            return;
        }

        Operation[] writes = Kinds.Any(kind => call.Has(kind.Flag))
            ? [Operation.SetData(home + Limits, Change(call, before.Data, _ => -1))]
            : [Operation.Delete(home + Limits), .. WithAncestors(home + Usage).Select(path => Operation.Delete(path))];
        foreach (Operation write in writes)
        {
            await call.SendAsync(write, KeeperError.NotEmpty).ConfigureAwait(false);
        }
    }
}
