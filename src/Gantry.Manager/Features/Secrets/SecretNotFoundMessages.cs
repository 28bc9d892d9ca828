using Gantry.Model.Secrets;

namespace Gantry.Manager.Features.Secrets;

/// <summary>Messages about secrets and configs that do not exist.</summary>
internal static class SecretNotFoundMessages
{
    public static string NotFound(SecretKind kind, string name) => $"No {SecretKindNames.Of(kind)} '{name}' found. List them with 'gantry {SecretKindNames.Of(kind)} ls'.";
}
