namespace Barnabas.Operations.Filters;

/// <summary>Whether a record matches. As in SQL, AND is the least of its verdicts, OR the greatest, and NOT leaves <see cref="Unknown"/> as it is.</summary>
internal enum Verdict
{
    No = -1,

    /// <summary>The answer depends on a field, and the record's fields cannot be read.</summary>
    Unknown = 0,
    Yes = 1,
}
