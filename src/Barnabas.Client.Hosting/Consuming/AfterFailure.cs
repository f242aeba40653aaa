namespace Barnabas.Client.Hosting.Consuming;

/// <summary>What a hosted consumer does after a failure.</summary>
public enum AfterFailure
{
    /// <summary>The service fails, which by default stops the host, and sets the process's exit code to 1. Nothing of the batch is committed.</summary>
    Stop,

    /// <summary>The handler gets the same records again after a pause, which grows with every consecutive failure.</summary>
    Retry,

    /// <summary>
    /// All records of the batch are skipped, and their offsets committed, including those that the handler never reached. To lose only the record that fails,
    /// use <see cref="SkipFailingRecord"/>.
    /// </summary>
    Skip,

    /// <summary>
    /// The handler gets the records again, each in a batch of its own, and is asked again about each one that fails. This answer skips a batch of one record.
    /// </summary>
    SkipFailingRecord,
}
