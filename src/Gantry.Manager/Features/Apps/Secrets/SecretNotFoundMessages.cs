using Gantry.Model.Secrets;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>Messages about secrets and configs that do not exist.</summary>
internal static class SecretNotFoundMessages
{
    public static string Format(SecretKind kind, string name) =>
        $"No {SecretKindNames.Format(kind)} '{name}' found. List them with 'gantry {SecretKindNames.Format(kind)} ls'.";
}
