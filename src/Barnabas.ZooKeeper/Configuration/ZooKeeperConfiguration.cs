using Barnabas.Network.Security;
using Barnabas.Storage.Directories;
using Barnabas.ZooKeeper.Ensemble;
using Barnabas.ZooKeeper.Serving;

namespace Barnabas.ZooKeeper.Configuration;

/// <summary>The settings from <c>zookeeper.properties</c> or <c>zoo.cfg</c>. Immutable.</summary>
/// <param name="Options">The server's options.</param>
/// <param name="Ignored">The keys that have no effect, for a warning.</param>
internal sealed record ZooKeeperConfiguration(ZooKeeperServerOptions Options, IReadOnlyList<string> Ignored)
{
    /// <summary>A request has to fit into a batch of the log.</summary>
    private const int MaxRequest = 6 << 20;

    private const string DirectoryName = "barnabas-zookeeper";

    /// <summary>Set by the image, because a published port does not lead to a container's localhost.</summary>
    private const string ContainerVariable = "BARNABAS_IN_CONTAINER";

    /// <summary>Prefixes of common keys that are not needed here, and are ignored without a warning.</summary>
    private static readonly string[] UnneededPrefixes = ["initLimit", "autopurge.", "serverCnxnFactory", "standaloneEnabled", "extendedTypesEnabled", "peerType"];

    /// <summary>Keys that protect the server against floods of connections, so they must not be ignored.</summary>
    private static readonly string[] Throttles = ["connection_throttle_tokens", "netty.server.outstandingHandshake.limit"];

    /// <summary>Reads a file, and the system properties in <c>KAFKA_OPTS</c> and in the variables of Apache ZooKeeper's own scripts.</summary>
    /// <exception cref="FormatException">The message names the key and the remedy.</exception>
    public static ZooKeeperConfiguration Read(string path, Func<string, string?> environment, DefaultDirectories? directories = null)
    {
        try
        {
            var properties = JavaOptions.Parse($"{environment("SERVER_JVMFLAGS")} {environment("JVMFLAGS")} {environment("KAFKA_OPTS")}");
            bool isContainer = environment(ContainerVariable) == "true";
            return From(new ServerKeys(SettingsFile.Read(path), properties), directories ?? DefaultDirectories.OfThisUser, isContainer);
        }
        catch (SettingException e)
        {
            throw new FormatException(e.Message, e);
        }
    }

    private static ZooKeeperConfiguration From(ServerKeys keys, DefaultDirectories directories, bool isContainer)
    {
        if (keys["dynamicConfigFile"] is { } members)
        {
            keys.Add(SettingsFile.Read(members));
        }

        // A key such as a misspelt dataDir shows that the data is not in the default directory.
        bool namesDirectory = keys.Unasked.Any(static key => key.StartsWith("data", StringComparison.OrdinalIgnoreCase));
        string directory = keys["dataDir"]
            ?? (namesDirectory ? null : DefaultDirectory(directories))
            ?? throw new SettingException("dataDir is not set: name the directory for ZooKeeper's data.");
        if ((TypedSettings.ErrorOfDirectory("dataDir", directory) ?? TypedSettings.ErrorOfDirectory("dataLogDir", keys["dataLogDir"] ?? "")) is { } error)
        {
            throw new SettingException(error);
        }

        int tick = keys.Number("tickTime", 1, 200_000) ?? 3000;
        EnsembleOptions ensemble = EnsembleKeys.Read(keys, directory, tick);

        // Whoever reaches the port can change the cluster, so a server that names no address serves only its own machine.
        ServingOptions serving = Serving(keys, tick, ensemble.Self, defaultHost: ensemble.Members.Count > 0 || isContainer ? "" : "localhost");
        var options = new ZooKeeperServerOptions(directory) { LogDirectory = keys["dataLogDir"] ?? directory, Ensemble = ensemble, Serving = serving };
        options = options with
        {
            SnapshotRecords = keys.Number("snapCount", 2) ?? options.SnapshotRecords,
            SweepIntervalMs = keys.Number("znode.container.checkIntervalMs", 1) ?? options.SweepIntervalMs,
        };
        return new(options, [.. IgnoredKeys(keys), .. keys["skipACL"] is null or "yes" or "no" or "false" ? [] : (string[])["skipACL (only yes turns ACLs off)"]]);
    }

    private static string[] IgnoredKeys(ServerKeys keys)
    {
        string[] known = [.. keys.Asked];
        string[] ignored = [.. keys.Unasked.ToList().Where(key => keys[key] is not (null or "false") && !IsUnneeded(key))];
        if (Array.Find(ignored, key => Throttles.Contains(key) && keys[key] is not ("0" or "-1")) is { } throttle)
        {
            throw new SettingException($"{throttle} limits new connections, which Barnabas does not do: remove the key, and use maxClientCnxns and maxCnxns.");
        }

        foreach (string key in ignored)
        {
            if (Array.Find(known, name => UnknownKeys.Plain(name) == UnknownKeys.Plain(key) && keys[name] != keys[key]) is { } meant)
            {
                throw new SettingException(UnknownKeys.Misspelt(key, meant));
            }
        }

        string[] shown = Array.FindAll(ignored, key => UnknownKeys.MayShow(key, keys[key]!, known));
        return shown.Length == ignored.Length ? shown : [.. shown, $"{ignored.Length - shown.Length} not shown because they may be parts of a secret"];
    }

    /// <summary>The user's directory comes first, so that another server's later data in the temporary one cannot displace it.</summary>
    private static string? DefaultDirectory(DefaultDirectories directories) =>
        directories.UsedInUser(DirectoryName) ?? directories.UsedInTemporary("zookeeper") ?? directories.InUser(DirectoryName);

    /// <summary>A key store's type is detected from its content, and host names are checked only when a connection is made.</summary>
    private static bool IsUnneeded(string key) => UnneededPrefixes.Any(start => key.StartsWith(start, StringComparison.Ordinal))
        || key.EndsWith("Store.type", StringComparison.Ordinal) || key == "ssl.quorum.hostnameVerification";

    private static ServingOptions Serving(ServerKeys keys, int tick, Member? self, string defaultHost)
    {
        var serving = new ServingOptions
        {
            Host = keys["clientPortAddress"] ?? self?.Clients?.Host ?? defaultHost,
            Port = PortOf("clientPort") ?? self?.Clients?.Port,
            Security = SecurityKeys.Logins(keys),
            Secure = PortOf("secureClientPort") is { } port ? (keys["secureClientPortAddress"] ?? "", port, SecurityKeys.Tls(keys, "ssl.").Server) : null,
            TickMs = tick,
            MinSessionTimeoutMs = keys.Number("minSessionTimeout", -1) ?? -1,
            MaxSessionTimeoutMs = keys.Number("maxSessionTimeout", -1) ?? -1,
            MaxRequestBytes = Math.Min(keys.Number("jute.maxbuffer", 1) ?? new ServingOptions().MaxRequestBytes, MaxRequest),
            FourLetterWords = keys.List("4lw.commands.whitelist"),
            Sockets = new()
            {
                MaxConnectionsPerIp = (keys.Number("maxClientCnxns", 0) ?? 60) is > 0 and var perAddress ? perAddress : int.MaxValue,
                MaxConnections = keys.Number("maxCnxns", 0) is > 0 and int total ? total : int.MaxValue,
                SocketListenBacklogSize = keys.Number("clientPortListenBacklog", -1) is > 0 and int backlog ? backlog : 512,
            },
        };
        return serving is { Port: null, Secure: null } ? throw new SettingException("clientPort is not set: add clientPort=2181.")
            : serving.MinSessionTimeoutMs > serving.MaxSessionTimeoutMs ? throw new SettingException(
                $"minSessionTimeout ({serving.MinSessionTimeoutMs}) is above maxSessionTimeout ({serving.MaxSessionTimeoutMs}): change one of them.")
            : serving;

        // Port 0 means none, which is how operators turn plaintext off.
        int? PortOf(string key) => keys.Number(key, 0, ushort.MaxValue) is > 0 and int number ? number : null;
    }
}
