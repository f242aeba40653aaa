using System.Globalization;
using System.Text;
using Barnabas.Protocol.Diagnostics;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Shell;

/// <summary>The input and output formats of Apache ZooKeeper's shell. Scripts depend on them. Stateless.</summary>
internal static class ShellText
{
    private static readonly (char Letter, Permissions Permission)[] Letters =
        [('c', Permissions.Create), ('d', Permissions.Delete), ('r', Permissions.Read), ('w', Permissions.Write), ('a', Permissions.Admin)];

    public static string Of(byte[]? data) => data is null ? "null" : Encoding.UTF8.GetString(data);

    public static string Of(IReadOnlyList<string> names) => $"[{string.Join(", ", names)}]";

    public static string Of(WatchedEvent fired) =>
        $"\nWATCHER::\n\nWatchedEvent state:{fired.State} type:{fired.Type} path:{(fired.Type == EventType.None ? "null" : fired.Path)}";

    public static string Of(Acl acl) =>
        $"'{acl.Identity.Scheme},'{PrintableText.Line(acl.Identity.Id).Replace("%", "%25").Replace(",", "%2C")}\n"
        + $": {string.Concat(Letters.Where(known => acl.Permissions.HasFlag(known.Permission)).Select(known => known.Letter))}";

    public static string[] Of(Stat stat) =>
    [
        $"cZxid = 0x{stat.Czxid:x}",
        $"ctime = {Date(stat.Ctime)}",
        $"mZxid = 0x{stat.Mzxid:x}",
        $"mtime = {Date(stat.Mtime)}",
        $"pZxid = 0x{stat.Pzxid:x}",
        $"cversion = {stat.Cversion}",
        $"dataVersion = {stat.Version}",
        $"aclVersion = {stat.Aversion}",
        $"ephemeralOwner = 0x{stat.EphemeralOwner:x}",
        $"dataLength = {stat.DataLength}",
        $"numChildren = {stat.NumChildren}",
    ];

    public static string Of(KeeperError error, string path) => error switch
    {
        KeeperError.NoNode => $"Node does not exist: {path}",
        KeeperError.NoChildrenForEphemerals => $"Ephemerals cannot have children: {path}",
        KeeperError.NodeExists => $"Node already exists: {path}",
        KeeperError.NotEmpty => $"Node not empty: {path}",
        KeeperError.NotReadOnly => $"Not a read-only call: {path}",
        KeeperError.InvalidAcl => $"Acl is not valid : {path}",
        KeeperError.NoAuth => $"Insufficient permission : {path}",
        KeeperError.BadArguments => $"Arguments are not valid : {path}",
        KeeperError.BadVersion => $"version No is not valid : {path}",
        KeeperError.NoWatcher => $"KeeperErrorCode = No such watcher for {path}",
        KeeperError.SessionExpired => $"KeeperErrorCode = Session expired for {path}",
        KeeperError.ReconfigDisabled => "KeeperErrorCode = Reconfig is disabled",
        _ => $"KeeperErrorCode = {error} for {path}",
    };

    /// <summary>Reads <c>scheme:id:permissions,...</c>. Unlike Apache's shell it skips nothing, because half of an ACL can lock its author out.</summary>
    public static Acl[] ParseAcls(string text) => Array.ConvertAll(text.Split(',', StringSplitOptions.RemoveEmptyEntries), entry =>
        entry.Split(':') is [var scheme, .. { Length: > 0 } id, var letters]
            ? new Acl(letters.Aggregate(Permissions.None, (all, letter) => all | PermissionOf(letter)), new(scheme, string.Join(':', id)))
            : throw new ShellException($"{entry} does not have the form scheme:id:perm"));

    private static Permissions PermissionOf(char letter) =>
        Array.Find(Letters, known => known.Letter == letter).Permission is not Permissions.None and var permission ? permission : throw new ShellException($"Unknown perm type: {letter}");

    private static string Date(long milliseconds)
    {
        DateTimeOffset local = DateTimeOffset.FromUnixTimeMilliseconds(milliseconds).ToLocalTime();
        string zone = local.Offset == TimeSpan.Zero ? "UTC" : TimeZoneInfo.Local.IsDaylightSavingTime(local) ? TimeZoneInfo.Local.DaylightName : TimeZoneInfo.Local.StandardName;
        return string.Create(CultureInfo.InvariantCulture, $"{local:ddd MMM dd HH:mm:ss} {zone} {local:yyyy}");
    }
}
