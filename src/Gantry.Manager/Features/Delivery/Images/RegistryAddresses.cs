using Gantry.Model.Images;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Delivery.Images;

/// <summary>
/// Replaces a manager's address in image names with <see cref="ClusterRegistry.Host"/>. A file can so name an image as it
/// was pushed, while the stored service does not depend on any one manager.
/// </summary>
/// <param name="own">This server's names and addresses, each as <c>HOST:PORT</c>.</param>
/// <param name="managers">Returns the advertised URLs of all managers.</param>
internal sealed class RegistryAddresses(IReadOnlyList<string> own, Func<IReadOnlyList<string>> managers)
{
    public string Normalize(string image) =>
        ImageReferenceParser.GetRegistryHost(image) is var host && Includes(host)
            ? ClusterRegistry.Host + image[host.Length..]
            : image;

    public StackSpec Normalize(StackSpec stack) =>
        stack with
        {
            Services = [.. stack.Services.Select(service => service with { Container = Normalize(service.Container) })],
        };

    /// <summary>Clients send Docker's logins with a deploy. The one for this registry is a user's token, and must not be stored.</summary>
    public List<RegistryLogin> WithoutOwnLogins(IEnumerable<RegistryLogin> logins) =>
        [.. logins.Where(login => !Includes(login.Host))];

    private ContainerSpec Normalize(ContainerSpec container) =>
        container.GetImages().All(image => Normalize(image) == image)
            ? container
            : container with
            {
                Image = Normalize(container.Image),
                Mounts =
                [
                    .. container.Mounts.Select(mount =>
                        mount is { Type: MountType.Image, Source: { } image }
                            ? mount with
                            {
                                Source = Normalize(image),
                            }
                            : mount
                    ),
                ],
                PreStart =
                [
                    .. container.PreStart.Select(step =>
                        step.Image is { } image ? step with { Image = Normalize(image) } : step
                    ),
                ],
            };

    private bool Includes(string host) =>
        host != ImageReferenceParser.DefaultHost
        && own.Select(address => $"https://{address}")
            .Concat(managers())
            .Any(url =>
                Uri.TryCreate(url, UriKind.Absolute, out var address)
                && address.Authority.Equals(host, StringComparison.OrdinalIgnoreCase)
            );
}
