using Barnabas.Client.Administration;
using Barnabas.Client.Clusters;
using Barnabas.Operations.Balancing;
using Barnabas.Operations.Surveys;
using Barnabas.Schemas.Rest;
using Barnabas.WebConsole.SignIn;
using Barnabas.WebConsole.Surveys;

namespace Barnabas.WebConsole.Sessions;

/// <summary>A user's connections to the brokers, shared by all tabs of a browser. Thread-safe.</summary>
internal sealed class Session : IAsyncDisposable
{
    private readonly Lazy<AdminClient> _admin;

    public Session(string? user, int nodeId, AdminOptions options, OwnBroker? own = null)
    {
        User = user;
        Options = options;
        Began = LastUsed = options.Time.GetTimestamp();
        Brokers = new(nodeId, options, own);
        Surveys = new(Brokers, options.Time);
        Status = new StatusCache(options);
        _admin = new(() => new(options));
        Ages = new AgeCache(_admin, options.Time);
    }

    /// <summary>Null in a cluster without authentication.</summary>
    public string? User { get; }

    /// <summary>A timestamp of the monotonic clock, like <see cref="LastUsed"/>.</summary>
    public long Began { get; }

    /// <summary>Guarded by the lock of the <see cref="SessionTable"/>.</summary>
    public long LastUsed { get; set; }

    /// <summary>The address and the login, for further clients of this user.</summary>
    public AdminOptions Options { get; }

    /// <summary>Calls the schema registry as this user. Null if there is no registry.</summary>
    public RegistryCall? Registry { get; set; }

    /// <summary>Null unless the user has signed in at an identity provider. The session owns it.</summary>
    public TokenGrant? Grant { get; init; }

    /// <summary>The latest drain or cancellation that the user has started.</summary>
    public Task Job { get; set; } = Task.CompletedTask;

    /// <summary>Whether a job would stop if the session were closed. A job with a password goes on by itself.</summary>
    public bool IsNeededByJob => Grant is not null && !Job.IsCompleted;

    public ActionTable Actions { get; } = new();

    /// <summary>Whether the password has been changed or deleted. Null while only a broker's refusal could show that.</summary>
    public Func<bool>? IsRevoked { get; set; }

    public BrokerCalls Brokers { get; }

    public SurveyCache Surveys { get; }

    public AgeCache Ages { get; }

    public StatusCache Status { get; }

    public AdminClient Admin => _admin.Value;

    public bool HasEnded { get; private set; }

    /// <summary>A browser is loading the app. Users reload to see a permission that they have just been given.</summary>
    public void Prefetch()
    {
        Brokers.Refusals.Clear();
        Surveys.Prefetch();
    }

    /// <summary>It has connections of its own, so it may outlive the session. The caller disposes it.</summary>
    public BalanceWork OpenBalancer(CancellationToken cancellation) => new(Options, Options.Time, RandomFactory.New(), cancellation);

    public async ValueTask DisposeAsync()
    {
        HasEnded = true;
        await (Grant?.DisposeAsync() ?? default);
        await Status.DisposeAsync();
        await Brokers.DisposeAsync();
        if (_admin.IsValueCreated)
        {
            await Admin.DisposeAsync();
        }
    }
}
