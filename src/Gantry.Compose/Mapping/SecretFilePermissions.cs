using System.Globalization;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Mapping;

/// <summary>
/// Carries the owner and the mode of a secret's or config's file to the container, as Compose's bind mount does, but only
/// as far as they do not depend on who has checked the project out. See decision 0076.
/// </summary>
internal static class SecretFilePermissions
{
    private const int ReadAndExecute = 0b101_101_101;
    private const int OwnerExecute = 0b001_000_000;
    private const int GroupRead = 0b000_100_000;
    private const int OtherRead = 0b000_000_100;
    private const int All = 0b111_111_111;

    /// <summary>Describes a file of this machine.</summary>
    /// <param name="checkout">The owner of the project folder.</param>
    public static BundleFile Describe(BundleFile file, int mode, FileOwner owner, FileOwner checkout)
    {
        if ((mode & OtherRead) != 0)
            return (mode & OwnerExecute) == 0 ? file : file with { Mode = ReadAndExecute };
        var isChosen =
            (owner.User != 0 && owner.User != checkout.User)
            || ((mode & GroupRead) != 0 && owner.Group != 0 && owner.Group != checkout.Group);
        return file with { Mode = mode & All, Owner = isChosen ? owner : null };
    }

    /// <summary>Completes a mount for which the compose file sets none of <c>uid</c>, <c>gid</c> and <c>mode</c>.</summary>
    /// <param name="path">The file with the value; null if there is none.</param>
    public static SecretOrConfigMount Apply(SecretOrConfigMount mount, string? path, ServiceDeclaration service)
    {
        if (
            path is null
            || mount is not { Uid: null, Gid: null, Mode: null }
            || service.Scope.Bundle.Files.LastOrDefault(other => other.Path == path) is not { Mode: { } mode } file
        )
            return mount;

        // Without a known reader, a private file would lock out an image that switches to a user of its own.
        return (mode & OtherRead) == 0 && (file.Owner ?? ParseUser(service.Container.User)) is var (user, group)
            ? mount with
            {
                Uid = $"{user}",
                Gid = $"{group}",
                Mode = mode & All,
            }
            : mount with
            {
                Mode = (mode & OwnerExecute) == 0 ? null : ReadAndExecute,
            };
    }

    private static FileOwner? ParseUser(string? text) =>
        $"{text}:".Split(':') is [var first, var second, ..]
        && uint.TryParse(first, CultureInfo.InvariantCulture, out var user)
        && user != 0
            ? new FileOwner(user, uint.TryParse(second, CultureInfo.InvariantCulture, out var group) ? group : 0)
            : null;
}
