using System.CommandLine;
using System.CommandLine.Parsing;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.MetadataShell;

/// <summary><c>kafka-metadata-shell</c>: shows the metadata in a snapshot as directories and files. Needs no broker.</summary>
/// <param name="isPublicKey">Whether the value of a broker's configuration key may be shown. The executable has the table of keys.</param>
internal sealed class MetadataShellTool(Predicate<string> isPublicKey) : Tool
{
    private const string Example = "--snapshot /var/lib/barnabas/__cluster_metadata-0/00000000000000007228-0000000001.checkpoint";

    internal override string Name => "metadata-shell";

    internal override string Summary => "Browses a snapshot of a cluster's metadata like a file system; needs no broker.";

    internal override string[] Examples => [Example, $"{Example} ls /image/topics/byName"];

    internal override IEnumerable<Option> Options => [Snapshot, ShowSecrets];

    internal override IEnumerable<Argument> Arguments => [Words];

    private Option<string?> Snapshot { get; } = SnapshotFlag();

    private Option<bool> ShowSecrets { get; } = Flags.Switch("--show-secrets", "Shows passwords and SCRAM keys, which Apache Kafka's shell always does.");

    private Argument<string[]> Words { get; } = new("command")
    {
        Description = "One of cat, find, ls and tree, with its paths. Without it, commands are read from standard input.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    internal override async Task<int> RunAsync(Invocation run)
    {
        string[] words = run.Parsed.GetValue(Words) ?? [];
        if (run.Parsed.Tokens.All(static token => token.Type != TokenType.DoubleDash) && Array.Find(words, static word => word is ['-', _, ..]) is { } flag)
        {
            throw new UsageException($"There is no flag '{flag}'.");
        }

        if (run.Results.Form == OutputForm.Json)
        {
            throw new UsageException("The shell prints only text; kafka-dump-log.sh --cluster-metadata-decoder --output json prints the records as JSON.");
        }

        string path = run.Require(Snapshot) is { Length: > 0 } given ? given : throw new UsageException("--snapshot is empty.");
        using var held = DirectoryLock.TakeFor(path);
        var image = new MetadataFile(path, run.Context.Error).Load(run.Cancellation);
        var shell = new ShellSession(new ImageTree(image, isPublicKey, run.Has(ShowSecrets)).Root(), run.Context, run.Cancellation);
        if (words.Length > 0)
        {
            shell.RunOnce(words);
        }
        else
        {
            await shell.InteractAsync().ConfigureAwait(false);
        }

        // As in Apache Kafka, a command that fails does not change the exit code.
        return 0;
    }

    private static Option<string?> SnapshotFlag()
    {
        var flag = Flags.Text("--snapshot", "file", "A .checkpoint file, or the first .log file, of __cluster_metadata-0.");
        flag.Aliases.Add("-s");
        return flag;
    }
}
