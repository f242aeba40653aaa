namespace Barnabas.Cli.Restoring.Backups;

/// <summary>A restore must not go on. The lines say why, and what to do.</summary>
internal sealed class RestoreException(params IReadOnlyList<string> lines) : Exception(string.Join(' ', lines))
{
    public IReadOnlyList<string> Lines => lines;
}
