/* doomed_images.h - makes the nodes delete the images of destroyed projects. Pure.
 *
 * The problem. A node removes the swarm's own tags of an image by itself, a minute after the last
 * service has needed it. But the name that a build has given is in the manager's engine, and that
 * manager may be down when its project is destroyed.
 *
 * The design. The cluster's object lists such images (struct doomed_image). Each node receives its
 * part of the list as an order, and an entry is removed when the nodes' reports no longer show the
 * image. A node removes a name only while it refers to the listed id. If a project is given that
 * same image again, the entry is withdrawn (api/volumes/project_images.h).
 */
#ifndef SB_APPLETS_MANAGER_TRANSFERS_DOOMED_IMAGES_H
#define SB_APPLETS_MANAGER_TRANSFERS_DOOMED_IMAGES_H

struct pass;
struct pushed;
struct state;
struct transfer_plan;

/* Adds to the plan, for each node, an order to delete the destroyed projects' images that it
 * has. */
void doomed_images_plan(struct transfer_plan *p, const struct state *s);
/* Removes images from the cluster's list of images to delete, once the nodes no longer have them,
 * or if a service needs them. */
void doomed_images_run(const struct pushed *reports, struct pass *pass);
#endif
