using System.Text.RegularExpressions;
using Barnabas.Network.Security;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Declaring;

/// <summary>Reads a user's password from where it is kept, such as <c>${env:NAME}</c>. No message quotes the password. Stateless.</summary>
internal static partial class PasswordReference
{
    private static readonly ConfigProviders Providers = new(static key => key switch
    {
        ConfigProviders.Key => "env,file,directory",
        ConfigProviders.Key + ".env.class" => "EnvVarConfigProvider",
        ConfigProviders.Key + ".file.class" => "FileConfigProvider",
        ConfigProviders.Key + ".directory.class" => "DirectoryConfigProvider",
        _ => null,
    });

    /// <summary>Returns null for a password that is missing and not needed.</summary>
    /// <param name="reference">The value of the key <c>password</c>.</param>
    /// <param name="isNeeded">Whether a missing password is a mistake.</param>
    /// <param name="isForced">Whether an odd password is meant.</param>
    /// <exception cref="ToolException">The value is no reference, or the password is missing or not what its owner would type.</exception>
    public static string? Resolve(YamlValue reference, bool isNeeded, bool isForced)
    {
        if (!Syntax().IsMatch(reference.Text))
        {
            throw reference.Error("A password is a reference, such as \"${env:NAME}\", \"${file:PATH:KEY}\" or \"${directory:PATH:FILE}\".");
        }

        string password;
        try
        {
            password = Providers.Resolve("password", reference.Text);
        }
        catch (SettingException failure)
        {
            return Missing(failure.Message);
        }

        if (!isForced && FindStrayPart(password) is { } part)
        {
            throw reference.Error(
                $"{reference.Text} has {part}, which would be a part of the password. Remove that, or add force: true to the user.");
        }

        return password == "" ? Missing($"{reference.Text} is empty.") : password;

        string? Missing(string reason) => isNeeded ? throw reference.Error(reason) : null;
    }

    /// <summary>What a shell would leave out of a password, or an editor does not show; null if there is nothing.</summary>
    private static string? FindStrayPart(string password) => password switch
    {
        ['"' or '\'' or '“' or '„' or '‘', .., '"' or '\'' or '”' or '“' or '’'] => "quotes",
        [' ', ..] or [.., ' '] => "a space at one end",
        _ when password.Contains(" # ", StringComparison.Ordinal) => "a comment",
        _ when TypedSettings.Visible(password) != password => "a second line or an invisible character",
        _ => null,
    };

    [GeneratedRegex(@"\A\$\{(env|file|directory):[^}]+\}\z")]
    private static partial Regex Syntax();
}
