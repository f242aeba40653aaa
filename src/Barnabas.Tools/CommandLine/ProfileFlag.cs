using System.CommandLine;

namespace Barnabas.Tools.CommandLine;

/// <summary><c>--profile</c>, with the environment in which profiles are found. Created for one run.</summary>
internal sealed class ProfileFlag : Option<string?>
{
    public ProfileFlag()
        : base("--profile")
    {
        Description = "A cluster that 'barnabas profile add' has saved, instead of --bootstrap-server.";
        HelpName = "profile";
        Arity = ArgumentArity.ExactlyOne;
    }

    public Func<string, string?> Variables { get; set; } = static _ => null;
}
