using System.CommandLine;
using Barnabas.Schemas.Remote;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Schemas;

/// <summary><c>barnabas schemas diff</c>.</summary>
internal sealed class DiffSchemasTool(SchemasTool parent) : SchemasSubtool(parent)
{
    /// <summary>Bounds the table of the comparison. Beyond it, everything between the first and the last difference is shown as changed.</summary>
    private const long MaxCells = 16 << 20;

    internal override string Name => "diff";

    internal override string Summary => "Shows the lines that differ between two versions of a subject.";

    internal override string[] Examples =>
        ["--url http://localhost:9080 --subject orders-value", "--url http://localhost:9080 --subject orders-value --from 1 --to 3"];

    internal override IEnumerable<Option> Options => [Subject, From, To];

    private Option<string?> From { get; } = Flags.Text("--from", "n", "The older version (default: the one before the newer).");

    private Option<string?> To { get; } = Flags.Text("--to", "n", "The newer version (default: latest).");

    protected override async Task<int> RunAsync(Invocation run, RegistryClient registry)
    {
        string subject = RequireSubject(run);
        RemoteVersion newer = await registry.GetVersionAsync(subject, VersionOf(run, To), run.Cancellation).ConfigureAwait(false);
        int from = run.Has(From) ? VersionOf(run, From) : await registry.SendAsync(
            "GET",
            $"/subjects/{RegistryClient.Escape(subject)}/versions",
            null,
            json => json.AsArray().GetValues<int>().Where(version => version < newer.Version).Cast<int?>().Max(),
            run.Cancellation).ConfigureAwait(false) ?? throw new ToolException($"{subject} has no version before {newer.Version}.");
        RemoteVersion older = await registry.GetVersionAsync(subject, from, run.Cancellation).ConfigureAwait(false);
        string[] lines = [.. Compare(LinesOf(older.Source), LinesOf(newer.Source))];
        if (run.Results.Form == OutputForm.Json)
        {
            run.Results.Show(new Listing("Differences", "Subject", "From", "To", "Lines").Add(subject, older.Version, newer.Version, lines), static _ => { });
        }
        else
        {
            run.Out.WriteLines([$"--- {subject}, version {older.Version}", $"+++ {subject}, version {newer.Version}", .. lines]);
        }

        return 0;
    }

    private static string[] LinesOf(SchemaSource source) =>
        [.. source.References.Select(static item => $"reference {item.Name}={item.Subject}:{item.Version}"), .. OutputLines.Of(SchemaText.Readable(source))];

    /// <summary>All lines, marked with a minus, a plus or a space, by their longest common subsequence.</summary>
    private static IEnumerable<string> Compare(string[] older, string[] newer)
    {
        int head = older.AsSpan().CommonPrefixLength(newer);
        int tail = 0;
        while (head + tail < Math.Min(older.Length, newer.Length) && older[^(tail + 1)] == newer[^(tail + 1)])
        {
            tail++;
        }

        return [.. older[..head].Select(static line => " " + line), .. CompareMiddle(older[head..^tail], newer[head..^tail]),
            .. older[^tail..].Select(static line => " " + line)];
    }

    private static IEnumerable<string> CompareMiddle(string[] older, string[] newer)
    {
        int[,]? common = (long)older.Length * newer.Length <= MaxCells ? new int[older.Length + 1, newer.Length + 1] : null;
        for (int i = older.Length - 1; common is not null && i >= 0; i--)
        {
            for (int j = newer.Length - 1; j >= 0; j--)
            {
                common[i, j] = older[i] == newer[j] ? common[i + 1, j + 1] + 1 : Math.Max(common[i + 1, j], common[i, j + 1]);
            }
        }

        for (int i = 0, j = 0; i < older.Length || j < newer.Length;)
        {
            if (i < older.Length && j < newer.Length && older[i] == newer[j])
            {
                j++;
                yield return " " + older[i++];
            }
            else
            {
                yield return j == newer.Length || (i < older.Length && (common is null || common[i + 1, j] >= common[i, j + 1]))
                    ? "-" + older[i++] : "+" + newer[j++];
            }
        }
    }
}
