namespace Barnabas.Storage.Tiering.Stores;

/// <summary>
/// Which keys every store accepts. Keys also come from records that other brokers wrote, and both file systems and URLs would
/// resolve <c>..</c> to a place outside the store. Stateless.
/// </summary>
internal static class StoreKeys
{
    /// <summary>The limit of S3 and of Azure.</summary>
    public const int MaxLength = 1024;

    public const string Rule = "its parts between slashes must not be empty, . or .., or contain a backslash or a control character";

    public static bool IsValid(string key) => key.Length <= MaxLength && key.Split('/').All(IsValidPart);

    /// <summary>Whether some valid key begins with this text.</summary>
    public static bool IsValidPrefix(string prefix) => IsValid(prefix + "x");

    public static string Checked(string key, string location) => IsValid(key) ? key : throw Refusal(key, location);

    public static string CheckedPrefix(string prefix, string location) =>
        IsValidPrefix(prefix) ? prefix : throw Refusal(prefix, location);

    private static bool IsValidPart(string part) =>
        part is not ("" or "." or "..") && !part.Any(static character => character == '\\' || char.IsControl(character));

    private static ObjectStoreException Refusal(string key, string location)
    {
        string shown = string.Concat(key.Take(MaxLength).Select(static character => char.IsControl(character) ? '?' : character));
        return new ObjectStoreException(
            StoreFault.Unreadable, $"'{shown}' cannot be a key in {location}: {Rule}, and it may have {MaxLength} characters.");
    }
}
