//! Shares of parties: the order of jobs, slots that are held for long, and full queues.

use futures::FutureExt;
use janua_base::ids::{OrganizationId, TenantNumber, UserId};
use janua_base::network::Network;
use janua_base::payer::{Party, Payer};

use super::*;

const SLOTS: usize = 1024;

fn tenant(number: u32) -> Payer {
    Payer::of_backend(TenantNumber(number))
}

/// An organization of the first tenant.
fn organization(owner: u16, number: u16) -> Payer {
    let user = Some(UserId::new(1, owner.into()));
    Payer::of_organization(TenantNumber(1), user, OrganizationId::new(1, number.into()))
}

/// Adds jobs that never end. Returns the number that start.
fn hold(queue: &mut FairQueue<()>, parties: impl IntoIterator<Item = Payer>) -> usize {
    parties.into_iter().for_each(|payer| queue.push(payer, ()));
    std::iter::from_fn(|| queue.start_next()).count()
}

/// Runs all jobs one after the other, and returns their parties.
fn order(parties: &[Payer]) -> Vec<Payer> {
    let mut queue = FairQueue::new(1);
    parties.iter().for_each(|payer| queue.push(*payer, ()));
    let run = || queue.start_next().map(|(payer, ())| payer).inspect(|payer| queue.finish(*payer));
    std::iter::from_fn(run).collect()
}

#[test]
fn jobs_that_never_end_leave_slots_for_every_other_party() {
    let mut queue = FairQueue::new(SLOTS);
    assert_eq!(hold(&mut queue, [organization(1, 1); SLOTS]), SLOTS / 5 + 1);
    for quiet in [organization(1, 2), organization(2, 3), tenant(1), tenant(2)] {
        assert_eq!(hold(&mut queue, [quiet]), 1, "{quiet:?}");
    }
}

#[test]
fn the_organizations_of_one_owner_divide_one_share() {
    let mut queue = FairQueue::new(SLOTS);
    let many = (0..100).flat_map(|number| [organization(1, number); 20]);
    assert_eq!(hold(&mut queue, many), SLOTS / 4);
    assert_eq!(hold(&mut queue, [organization(2, 100); 50]), 50);
}

#[test]
fn any_number_of_strangers_leaves_slots_for_their_tenant_and_for_others() {
    let mut queue = FairQueue::new(SLOTS);
    let many = (0..400).flat_map(|number| [organization(number, number); 2]);
    assert!(hold(&mut queue, many) <= SLOTS / 3 + 1);
    assert_eq!(hold(&mut queue, [tenant(1); 100]), 100);
    assert_eq!(hold(&mut queue, [tenant(2); 100]), 100);
}

#[test]
fn tenants_take_turns_whatever_their_number_of_organizations() {
    let first = organization(1, 1);
    let second = organization(2, 2);
    let third = organization(3, 3);
    let jobs = [first, first, second, third, tenant(2), tenant(2)];
    assert_eq!(order(&jobs), [first, tenant(2), second, tenant(2), third, first]);
}

#[test]
fn logins_come_before_the_provisioning_of_their_tenant_only() {
    let login = tenant(1);
    let import = tenant(1).in_background();
    let other = tenant(2).in_background();
    assert_eq!(order(&[import, login, login, other]), [login, other, login, import]);
}

#[tokio::test]
async fn a_visitor_takes_a_place_from_the_visitor_who_has_filled_the_queue() {
    let pool = Pool::new("test", 1, 2, Duration::from_secs(600));
    let visitor = |last: u8| {
        Payer::new(TenantNumber(1), Party::Network(Network::of([192, 0, 2, last].into())))
    };
    let held = pool.acquire(visitor(1)).await;
    let mut jobs = [1, 1, 2].map(|last| pool.acquire(visitor(last)).boxed());
    assert!(jobs.iter_mut().all(|job| job.now_or_never().is_none()));
    assert!(pool.acquire(visitor(3)).await.is_err(), "more networks bring no more places");
    let [first, newest, quiet] = jobs;
    assert!(newest.await.is_err());
    drop((first, held));
    assert!(quiet.await.is_ok());
}

#[tokio::test]
async fn a_full_queue_rejects_only_its_own_party() {
    let pool = Pool::new("test", 1, 1, Duration::from_secs(600));
    let heavy = organization(1, 1);
    let quiet = organization(2, 2);
    let held = pool.acquire(heavy).await;
    let mut waiting = pool.acquire(heavy).boxed();
    let mut other = pool.acquire(quiet).boxed();
    assert!((&mut waiting).now_or_never().is_none() && (&mut other).now_or_never().is_none());
    assert!(matches!(pool.acquire(heavy).await, Err(PoolError::Overloaded { .. })));
    drop(waiting);
    let mut next = pool.acquire(heavy).boxed();
    assert!((&mut next).now_or_never().is_none(), "a cancelled job leaves its place");
    drop((next, held));
    assert!(other.await.is_ok());
}

#[tokio::test]
async fn a_job_keeps_its_slot_until_it_ends_and_a_panic_returns_it() {
    let pool = Pool::new("test", 1, 1, Duration::from_secs(600));
    let threads = Threads::<()>::new("test");
    let (release, released) = std::sync::mpsc::channel::<()>();
    let slot = pool.acquire(tenant(1)).await.expect("a slot");
    let job = threads.run(slot, move |()| released.recv().expect("a panic"));
    assert!(job.now_or_never().is_none());
    let mut next = pool.acquire(tenant(2)).boxed();
    assert!((&mut next).now_or_never().is_none());
    drop(release);
    assert_eq!(threads.run(next.await.expect("a slot"), |()| 7).await, Ok(7));
}
