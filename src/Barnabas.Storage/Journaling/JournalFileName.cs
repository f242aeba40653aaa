namespace Barnabas.Storage.Journaling;

/// <summary>The name of a journal file that a start has to replay.</summary>
/// <param name="Id">The checksums of the file's rounds depend on this id.</param>
/// <param name="IsOfFormat10">Whether release 0.10.0 has written the file. That release leaves all later files alone.</param>
internal readonly record struct JournalFileName(Guid Id, bool IsOfFormat10 = false)
{
    private const string Prefix = "journal-";
    private const string Suffix = ".rounds";

    /// <summary>Returns null for any other name.</summary>
    public static JournalFileName? Parse(string name)
    {
        if (!name.StartsWith(Prefix, StringComparison.Ordinal))
        {
            return null;
        }

        bool hasSuffix = name.EndsWith(Suffix, StringComparison.Ordinal);
        ReadOnlySpan<char> text = name.AsSpan(Prefix.Length..(hasSuffix ? ^Suffix.Length : ^0));
        return Guid.TryParseExact(text, "N", out Guid id) ? new JournalFileName(id, IsOfFormat10: !hasSuffix) : null;
    }

    public override string ToString() => $"{Prefix}{Id:N}{(IsOfFormat10 ? "" : Suffix)}";
}
