using Barnabas.Broker.Configuration;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Completion;

/// <summary>The names that a completion script asks for while the user types. Stateless.</summary>
internal static class NameSource
{
    /// <summary>The names of the arguments that can be completed.</summary>
    public static readonly string[] Kinds = ["topic", "group", "profile", "settings"];

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Any client can name a group, so names that a shell would interpret are left out.</summary>
    public static async Task<IEnumerable<string>> FindAsync(Invocation run, Connection connection, string kind)
    {
        IEnumerable<string> names = kind switch
        {
            "profile" => new ProfileStore(run.Context.Variables).Names,
            "settings" => ConfigTable.Topic.Definitions.Select(static key => key.Name),
            "topic" or "group" => await AskAsync(run, connection, kind),
            _ => throw new UsageException($"There are no names of '{kind}': use {string.Join(", ", Kinds)}."),
        };
        return names.Where(static name => name is not ['-', ..] && name.All(static letter => char.IsLetterOrDigit(letter) || letter is '.' or '_' or '-'));
    }

    private static async Task<IEnumerable<string>> AskAsync(Invocation run, Connection connection, string kind)
    {
        using var timeout = new CancellationTokenSource(Timeout, run.Context.Time);
        try
        {
            await using var admin = await connection.OpenAdminAsync(run.Parsed, run.Context, timeout.Token);
            return kind == "topic"
                ? (await admin.ListTopicsAsync(null, timeout.Token)).Select(static topic => topic.Name)
                : (await admin.ListGroupsAsync(null, timeout.Token)).Select(static group => group.GroupId);
        }
        catch (OperationCanceledException e)
        {
            throw new ToolException($"{connection.NameOf(run.Parsed)} has not responded within {Timeout.TotalSeconds} s.", e);
        }
    }
}
