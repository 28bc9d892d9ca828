using System.CommandLine;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Model.Secrets;

namespace Gantry.Cli.Commands.Apps.Secrets;

/// <summary>The secrets or configs that the arguments of a command stand for. In a project, a secret's key is enough.</summary>
/// <param name="Context">The command's context, which talks to their cluster.</param>
/// <param name="Stack">The stack that they belong to; null if the names were taken as they are.</param>
internal sealed record SecretNames(CommandContext Context, string[] Names, string? Stack)
{
    /// <summary>Returns the options that <see cref="ResolveAsync"/> reads.</summary>
    public static Option[] GetOptions(SharedArguments shared, SecretKind kind) =>
        kind == SecretKind.Secret ? [shared.Common.Project.Name] : [];

    public static async Task<SecretNames> ResolveAsync(
        CommandContext context,
        SecretKind kind,
        string[] names,
        bool isChange,
        CancellationToken ct
    )
    {
        var owner =
            kind == SecretKind.Secret
                ? await new ProjectLocator(context, isChange).FindSecretOwnerAsync(names, ct)
                : null;
        if (owner is null)
            return new SecretNames(context, names, Stack: null);
        if (isChange)
            owner.Announce();
        return new SecretNames(owner.Context, Array.ConvertAll(names, owner.GetFullName), owner.Stack);
    }
}
