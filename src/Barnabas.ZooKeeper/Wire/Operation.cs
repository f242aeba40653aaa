namespace Barnabas.ZooKeeper.Wire;

/// <summary>A request. Its code decides which of the properties apply; <see cref="OperationCodec"/> has the table. Immutable.</summary>
internal sealed record Operation(OpCode Code)
{
    public const int AnyVersion = -1;

    public string Path { get; init; } = ZnodePath.Root;

    /// <summary>The data of a znode, a credential, or a SASL token.</summary>
    public byte[]? Data { get; init; }

    public IReadOnlyList<Acl> Acls { get; init; } = [];

    /// <summary>The version that the znode must have.</summary>
    public int Version { get; init; } = AnyVersion;

    public CreateMode Mode { get; init; }

    public long TtlMs { get; init; }

    /// <summary>Whether a read leaves a watch.</summary>
    public bool Watch { get; init; }

    /// <summary>The watches to add, check or remove.</summary>
    public WatchKinds Kinds { get; init; }

    /// <summary>The scheme of a credential.</summary>
    public string Scheme { get; init; } = "";

    /// <summary>The parts of a multi.</summary>
    public IReadOnlyList<Operation> Parts { get; init; } = [];

    /// <summary>The watches to set again on a new connection. They fire if their znode has changed after <see cref="SeenZxid"/>.</summary>
    public IReadOnlyList<(string Path, WatchKinds Kinds)> Watches { get; init; } = [];

    public long SeenZxid { get; init; }

    public bool IsCreate => Code is OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl;

    public bool IsSequential => Mode is CreateMode.PersistentSequential or CreateMode.EphemeralSequential or CreateMode.PersistentSequentialWithTtl;

    /// <summary>What is wrong with the path, or null. A sequential znode gets a number after its path, which may therefore end with a slash.</summary>
    public string? PathError => ZnodePath.ErrorOf(IsSequential ? Path + "1" : Path);

    /// <summary>The reply has the path and, except within a multi, the stat. The default ACL is <see cref="Acl.Open"/>.</summary>
    public static Operation Create(string path, byte[]? data = null, CreateMode mode = CreateMode.Persistent, IReadOnlyList<Acl>? acls = null) =>
        new(mode switch { CreateMode.Container => OpCode.CreateContainer, > CreateMode.Container => OpCode.CreateTtl, _ => OpCode.Create2 })
        {
            Path = path,
            Data = data,
            Mode = mode,
            Acls = acls ?? Acl.Open,
        };

    public static Operation Delete(string path, int version = AnyVersion) => new(OpCode.Delete) { Path = path, Version = version };

    public static Operation SetData(string path, byte[]? data, int version = AnyVersion) => new(OpCode.SetData) { Path = path, Data = data, Version = version };

    public static Operation SetAcl(string path, IReadOnlyList<Acl> acls, int version = AnyVersion) => new(OpCode.SetAcl) { Path = path, Acls = acls, Version = version };

    /// <summary>Makes a multi fail unless the znode has this version.</summary>
    public static Operation Check(string path, int version) => new(OpCode.Check) { Path = path, Version = version };

    /// <summary>Creations, deletions, writes and checks that succeed or fail together.</summary>
    public static Operation Multi(params IReadOnlyList<Operation> parts) => new(OpCode.Multi) { Parts = parts };

    /// <summary>Unlike the other reads, this one also watches a znode that does not exist.</summary>
    public static Operation Exists(string path, bool watch = false) => new(OpCode.Exists) { Path = path, Watch = watch };

    public static Operation GetData(string path, bool watch = false) => new(OpCode.GetData) { Path = path, Watch = watch };

    public static Operation GetChildren(string path, bool watch = false) => new(OpCode.GetChildren2) { Path = path, Watch = watch };

    public static Operation GetAcl(string path) => new(OpCode.GetAcl) { Path = path };

    /// <summary>Makes the session's later reads see every write that was acknowledged before, on whichever server.</summary>
    public static Operation Sync(string path = ZnodePath.Root) => new(OpCode.Sync) { Path = path };

    /// <summary>Sets a watch that stays after it has fired. It misses the changes made while the client is disconnected.</summary>
    public static Operation AddWatch(string path, bool recursive) => new(OpCode.AddWatch) { Path = path, Kinds = recursive ? WatchKinds.Recursive : WatchKinds.Persistent };

    /// <summary>Proves an identity for the rest of the session, such as with scheme <c>digest</c> and <c>user:password</c>.</summary>
    public static Operation AddAuth(string scheme, string credential) => new(OpCode.Auth) { Scheme = scheme, Data = System.Text.Encoding.UTF8.GetBytes(credential) };

    public override string ToString() => Parts.Count > 0 ? $"{Code} [{string.Join(", ", Parts)}]" : $"{Code} {Path}";
}
