using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Images;

namespace Gantry.Manager.Features.Delivery.Images;

/// <summary>Applies the roles of a stack to the repositories below its name.</summary>
internal static class RepositoryAccess
{
    extension(Caller caller)
    {
        public bool CanPull(string repository) => caller.CanSee(ClusterRegistry.GetStack(repository));

        public bool CanPush(string repository) =>
            caller.GetAccessLevel(ClusterRegistry.GetStack(repository)) >= AccessLevel.Write;

        /// <param name="isChange">False to pull; true to push or delete.</param>
        /// <exception cref="ApiProblemException">The caller lacks the role.</exception>
        public void RequireAccess(string repository, bool isChange)
        {
            if (!(isChange ? caller.CanPush(repository) : caller.CanPull(repository)))
                throw ApiProblemFactory.CreateForbidden(
                    $"{caller.Name} has no permission to {(isChange ? "change" : "read")} the images of {repository}, which needs the role {(isChange ? "deployer" : "viewer")} in stack {ClusterRegistry.GetStack(repository)}. Begin the image's path with the name of your stack."
                );
        }
    }
}
