using System.Text;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Secrets;

namespace Gantry.Web.Actions.Catalog;

/// <summary>The changes of secrets and configs.</summary>
public static class SecretActions
{
    /// <param name="stack">The stack that it belongs to; null for none.</param>
    public static UserAction Create(SecretKind kind, string name, string value, string? stack) =>
        Set(kind, name, stack, () =>
            SecretApi.Put(kind).Bind(name, new(Encoding.UTF8.GetBytes(value)) { Stack = stack }).Expect(isNew: true)
        );

    public static UserAction Change(SecretKind kind, SecretItem secret, string value) =>
        Set(kind, secret.Name, secret.Stack, () =>
            SecretApi.Put(kind).Bind(secret.Name, new(Encoding.UTF8.GetBytes(value))).Expect(isNew: false)
        );

    public static UserAction RollBack(SecretKind kind, SecretItem secret, int version) =>
        new(
            "Use again",
            $"Use again: version {version} of {secret.Name}",
            $"gantry {SecretKindNames.Format(kind)} rollback {secret.Name} {version}",
            () => SecretApi.RollBack(kind).Bind(secret.Name, new(version))
        )
        {
            Stack = secret.Stack,
        };

    public static UserAction Remove(SecretKind kind, SecretItem secret) =>
        new("Remove", $"Remove {secret.Name}", $"gantry {SecretKindNames.Format(kind)} rm {secret.Name}", () =>
            SecretApi.Remove(kind).Bind(secret.Name)
        )
        {
            Stack = secret.Stack,
        };

    private static UserAction Set(SecretKind kind, string name, string? stack, Func<ApiRequest> createRequest) =>
        new("Save", $"Save {name}", $"gantry {SecretKindNames.Format(kind)} set {name:NAME} FILE", createRequest)
        {
            Stack = stack,
        };
}
