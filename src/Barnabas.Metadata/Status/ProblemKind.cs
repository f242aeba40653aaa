namespace Barnabas.Metadata.Status;

/// <summary>A kind of problem. Alerts and scripts match on the codes, so never change one. Immutable.</summary>
internal sealed record ProblemKind(string Code, bool IsCritical)
{
    /// <summary>The code of a notice, which a broker sends in the form of a problem so that ACLs filter its topics.</summary>
    public const string TopicsBreakRules = "topics-break-rules";

    /// <inheritdoc cref="TopicsBreakRules"/>
    public const string TopicsExempt = "topics-exempt";

    /// <inheritdoc cref="TopicsBreakRules"/>
    public const string TopicsUnflushed = "topics-unflushed";

    /// <inheritdoc cref="TopicsBreakRules"/>
    public const string TopicsAcknowledgeOneCopy = "topics-acknowledge-one-copy";

    private static readonly List<ProblemKind> Declared = [];

    public static readonly ProblemKind NoQuorum = Critical("no-quorum");
    public static readonly ProblemKind DiskFailed = Critical("disk-failed");
    public static readonly ProblemKind DiskFull = Critical("disk-full");
    public static readonly ProblemKind DiskStalled = Critical("disk-stalled");
    public static readonly ProblemKind PartitionsOffline = Critical("partitions-offline");
    public static readonly ProblemKind PartitionsBelowMinIsr = Critical("partitions-below-min-isr");
    public static readonly ProblemKind RecordsSetAside = Critical("records-set-aside");
    public static readonly ProblemKind JournalNotApplied = Critical("journal-not-applied");
    public static readonly ProblemKind TransactionStuck = Critical("transaction-stuck");
    public static readonly ProblemKind CertificateUnusable = Critical("certificate-unusable");
    public static readonly ProblemKind MetadataUnverified = Warning("metadata-unverified", blocksRestarts: true);
    public static readonly ProblemKind LogsUnverified = Warning("logs-unverified", blocksRestarts: true);
    public static readonly ProblemKind BrokerDown = Warning("broker-down", blocksRestarts: true);
    public static readonly ProblemKind NodeUnreachable = Warning("node-unreachable", blocksRestarts: true);
    public static readonly ProblemKind LeaderUnreachable = Warning("leader-unreachable", blocksRestarts: true);
    public static readonly ProblemKind BrokerSick = Warning("broker-sick", blocksRestarts: true);
    public static readonly ProblemKind NodeLoginInvalid = Warning("node-login-invalid", blocksRestarts: true);
    public static readonly ProblemKind VoterLagging = Warning("voter-lagging", blocksRestarts: true);
    public static readonly ProblemKind VotersMissing = Warning("voters-missing", blocksRestarts: true);
    public static readonly ProblemKind ReplicaDamaged = Warning("replica-damaged", blocksRestarts: true);
    public static readonly ProblemKind PartitionsUnderReplicated = Warning("partitions-under-replicated", blocksRestarts: true);
    public static readonly ProblemKind TopicsGrowing = Warning("topics-growing", blocksRestarts: true);
    public static readonly ProblemKind RestoreUnfinished = Warning("restore-unfinished", blocksRestarts: false);
    public static readonly ProblemKind DiskSlow = Warning("disk-slow", blocksRestarts: false);
    public static readonly ProblemKind DiskNearlyFull = Warning("disk-nearly-full", blocksRestarts: false);
    public static readonly ProblemKind StraysLarge = Warning("strays-large", blocksRestarts: false);
    public static readonly ProblemKind BackupFailing = Warning("backup-failing", blocksRestarts: false);
    public static readonly ProblemKind TieringFailing = Warning("tiering-failing", blocksRestarts: false);
    public static readonly ProblemKind MirrorIncomplete = Warning("mirror-incomplete", blocksRestarts: false);
    public static readonly ProblemKind MirrorStale = Warning("mirror-stale", blocksRestarts: false);
    public static readonly ProblemKind JobsFailing = Warning("jobs-failing", blocksRestarts: false);
    public static readonly ProblemKind RetentionPaused = Warning("retention-paused", blocksRestarts: false);
    public static readonly ProblemKind BrokersCordoned = Warning("brokers-cordoned", blocksRestarts: false);
    public static readonly ProblemKind BalancingUnfinished = Warning("balancing-unfinished", blocksRestarts: false);
    public static readonly ProblemKind CertificateExpiring = Warning("certificate-expiring", blocksRestarts: false);
    public static readonly ProblemKind RulesNotEnforced = Warning("rules-not-enforced", blocksRestarts: false);
    public static readonly ProblemKind DeclarationsNotApplied = Warning("declarations-not-applied", blocksRestarts: false);

    /// <summary>The worst first. docs/reference/problems.md has a section for each.</summary>
    public static IReadOnlyList<ProblemKind> All => Declared;

    /// <summary>
    /// Whether a rolling restart has to wait: a restart can cause the problem, or the next restart could then lose records or
    /// availability. So every problem that explains a missing replica must block, because it replaces <see cref="PartitionsUnderReplicated"/>.
    /// </summary>
    public bool BlocksRestarts { get; private init; } = true;

    /// <summary>The position in <see cref="All"/>. A code of a later release comes last.</summary>
    public static int RankOf(string code) => Declared.TakeWhile(kind => kind.Code != code).Count();

    public Problem Of(string text, string fix) => new(Code, IsCritical, text, fix);

    private static ProblemKind Critical(string code) => Declare(new ProblemKind(code, IsCritical: true));

    private static ProblemKind Warning(string code, bool blocksRestarts) =>
        Declare(new ProblemKind(code, IsCritical: false) { BlocksRestarts = blocksRestarts });

    private static ProblemKind Declare(ProblemKind kind)
    {
        Declared.Add(kind);
        return kind;
    }
}
