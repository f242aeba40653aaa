namespace Barnabas.Storage.Logs;

/// <summary>What a log does with an append.</summary>
internal enum LogPhase
{
    Open,

    /// <summary>A cut, a note or a move has to become durable first. Reads go on.</summary>
    Changing,

    /// <summary>Its directory has no room. Everything but appends goes on.</summary>
    Full,

    /// <summary>Its directory is offline.</summary>
    Failed,

    /// <summary>It was deleted or replaced, or the broker is stopping.</summary>
    Closed,
}
