namespace Barnabas.Protocol.Wire;

/// <summary>What a <see cref="MessageWriter"/> does with a string above the <see cref="StringLimit"/>.</summary>
internal enum LongStrings
{
    /// <summary>Throws. For requests and new records.</summary>
    Refuse,

    /// <summary>Truncates it with <see cref="StringLimit.Shorten"/>. For responses, which must arrive even if an error message repeats long input.</summary>
    Shorten,

    /// <summary>Writes it whole if the version is flexible. For metadata that earlier releases stored, which snapshots must preserve.</summary>
    Keep,
}
