using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Network.Security;
using Barnabas.ZooKeeper.Ensemble;

namespace Barnabas.ZooKeeper.Configuration;

/// <summary>The <c>server.N</c> lines of <c>zoo.cfg</c>, and the file <c>myid</c>. Stateless.</summary>
internal static partial class EnsembleKeys
{
    public static EnsembleOptions Read(ServerKeys keys, string dataDirectory, int tickMs)
    {
        if (keys.Starting("group.").Concat(keys.Starting("weight.")).Concat(keys.Starting("oraclePath")).FirstOrDefault().Key is { } weighted)
        {
            throw new SettingException($"{weighted} is set, but Barnabas only counts simple majorities: remove the key.");
        }

        Member[] members = [.. keys.Starting("server.").Select(line => MemberOf(line.Key, line.Value)).OrderBy(member => member.Id)];
        int syncLimit = keys.Number("syncLimit", 1, 10_000) ?? 2;
        if (members.Length <= 1)
        {
            return new() { Members = members, Id = members is [var only] ? only.Id : 0 };
        }

        if (members.DistinctBy(member => (member.Host, member.Port)).DistinctBy(member => member.Id).Count() < members.Length || members.All(member => member.IsObserver))
        {
            throw new SettingException("Each server line needs a number and an address of its own, and at least one server must not be an observer.");
        }

        return new()
        {
            Members = members,
            Id = OwnId(Path.Combine(dataDirectory, "myid"), members),
            // A leader resigns after one and a half times this, which is still within syncLimit.
            SilenceMs = Math.Max(syncLimit * tickMs / 2, 1000),
            ListensEverywhere = keys.IsOn("quorumListenOnAllIPs"),
            Tls = SecurityKeys.QuorumTls(keys, [.. members.Select(member => member.Host).Distinct()]),
        };
    }

    private static int OwnId(string path, Member[] members) =>
        File.Exists(path) && int.TryParse(File.ReadLines(path).FirstOrDefault(), CultureInfo.InvariantCulture, out int id) && members.Any(member => member.Id == id)
            ? id
            : throw new SettingException($"{path} must say which server this is: write one of {string.Join(", ", members.Select(member => member.Id))} into it.");

    private static Member MemberOf(string key, string value)
    {
        Match line = ServerLine().Match($"{key}={value}");
        if (!line.Success || Math.Max(Number("port"), Number("clientPort")) > ushort.MaxValue)
        {
            throw new SettingException($"{key} is '{value}': write server.N=host:port:port[:observer][;[address:]clientPort].");
        }

        return new(Number("id"), Text("host"), Number("port"), line.Groups["observer"].Success)
        {
            ElectionPort = Number("election"),
            Clients = line.Groups["clientPort"].Success ? (Text("clientHost"), Number("clientPort")) : null,
        };

        string Text(string part) => line.Groups[part].Value.Trim('[', ']');

        int Number(string part) => int.Parse("0" + Text(part), CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(
        """
        ^server\.(?<id>[0-9]{1,9}) = (?<host>\[[^]]+\]|[\w.-]+) :(?<port>[0-9]{1,5}) (:(?<election>[0-9]{1,5}))? (:participant|(?<observer>:observer))?
        (\s*;\s* ((?<clientHost>\[[^]]+\]|[\w.-]+):)? (?<clientPort>[0-9]{1,5}))?$
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase)]
    private static partial Regex ServerLine();
}
